# The last node of a region is removed. The names of that region lead to the other one.
cluster imap seed=1 round-trip=200
host mail-1 zone=z1 region=a
host mail-2 zone=z2 region=a
host mail-3 zone=z3 region=b
1s remove mail-3 for=45s
expect event node.removed mail-3 until=35s
expect never failures
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, drain_timeout: 5s}]
dns: {zone: cluster.test, ttl: 2s}
