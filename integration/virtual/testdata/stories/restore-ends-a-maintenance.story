# A snapshot has a maintenance that is done at the time of the restore.
cluster imap seed=1 round-trip=200
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
1s maintain mail-1 max=1 bake=2s deadline=30s takes=3s
2s restore after=36s
expect event maintenance.done until=38s
expect reason NODE_DRAINING mail-1 from=38s
expect never reason MAINTENANCE_RUNS from=40s
expect never command from=38s
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, drain_timeout: 5s}]
dns: {zone: cluster.test, ttl: 2s}
