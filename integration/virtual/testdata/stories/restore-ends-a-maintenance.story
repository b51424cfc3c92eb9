# A snapshot has a maintenance that is done at the time of the restore.
cluster imap seed=1 round-trip=200
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
1s maintain mail-1 max=1 bake=2s deadline=30s takes=3s
2s restore after=30s
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, drain_timeout: 5s}]
dns: {zone: cluster.test, ttl: 2s}
