# Dovecot keeps running for groups that are on their way to it.
cluster imap seed=1 round-trip=200 users=fence
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2 late=yes
20s join mail-2
26.5s drain mail-2 for=20s
expect event assignment.stop mail-2 imap until=35s
expect event users.moved mail-2 from=26.5s until=40s
expect event node.drained mail-2
expect never logins fail
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true, users: by-name}]
services: [{name: imap, drain_timeout: 1s}]
policy: {return_after: 5s, drain_delay: 0s}
