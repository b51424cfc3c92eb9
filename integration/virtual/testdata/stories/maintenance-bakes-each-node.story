# Each node serves again for the whole bake, before the next one is drained.
cluster imap seed=1 round-trip=200
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
1s maintain mail-1 mail-2 max=1 bake=20s deadline=30s takes=3s
expect command mail-1
expect command mail-2
expect never failures
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, drain_timeout: 5s}]
dns: {zone: cluster.test, ttl: 2s}
