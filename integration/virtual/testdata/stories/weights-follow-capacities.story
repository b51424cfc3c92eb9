# One host has twice the capacity of each other one. Balancers give it half of the clients.
cluster imap seed=1 round-trip=200
host mail-1 region=a zone=z1 capacity=200
host mail-2 region=a zone=z2
host mail-3 region=a zone=z3
1s idle mail-1 for=60s
expect always working imap 3
expect always status ok
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
dns: {zone: cluster.test, ttl: 2s}
