# A host without power leaves every path, and returns after its boot.
cluster imap seed=1 round-trip=200 latency=5ms
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
host mail-3 region=b zone=b1
1s power-off mail-3 for=40s
expect never clients mail-3 from=18s until=40s
expect clients mail-3 imap dns from=41s
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, floor: 1, drain_timeout: 5s}]
dns: {zone: cluster.test, ttl: 2s}
