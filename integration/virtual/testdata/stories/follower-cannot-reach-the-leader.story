# Each member in turn hears the others, and cannot reach them. Its agents move, and no node is marked down.
cluster imap seed=1 round-trip=200 latency=5ms
host mail-1 region=a zone=a2
host mail-2 region=a zone=a1
host mail-3 region=a zone=a2
host mail-4 region=a zone=a1
host mail-5 region=a zone=a2
host mail-6 region=a zone=a1
1s cut-member m1 how=out for=25s
35s cut-member m2 how=out for=25s
70s cut-member m3 how=out for=25s
105s cut-member m1 how=out for=25s
expect status degraded
expect never event node.down
expect never failures
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, floor: 1, drain_timeout: 5s}]
dns: {zone: cluster.test, ttl: 2s}
