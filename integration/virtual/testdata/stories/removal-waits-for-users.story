# The operator keeps asking to remove a node that is up. That is refused until its users have moved.
cluster imap seed=1 users=fence
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1
30s remove mail-1 how=while-up
expect refused RemoveNode HOST_NOT_EMPTY
expect event node.removed mail-1
expect never fence
expect never logins fail from=30s
-- t1 --
name: t1
pools: [{name: mail, services: [imap], all: true, users: by-name}]
services: [{name: imap, floor: 1, drain_timeout: 5s}]
dns: {zone: cluster.test, ttl: 2s}
