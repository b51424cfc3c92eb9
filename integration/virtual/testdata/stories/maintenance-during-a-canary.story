# A maintenance waits for a canary.
cluster imap webdav seed=1 round-trip=200
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
host mail-3 region=a zone=z3
host mail-4 region=a zone=z4
1s canary t2
5s maintain mail-4 max=1 bake=2s deadline=15s takes=3s
expect always reason MAINTENANCE_RUNS from=10s until=40s
expect always reason CANARY_RUNS from=10s until=40s
expect never event node.drain mail-4 until=40s
expect event maintenance.done
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, drain_timeout: 5s}]
dns: {zone: cluster.test, ttl: 2s}
-- t2 --
name: t2
pools: [{name: all, services: [imap, webdav], all: true}]
services: [{name: imap, drain_timeout: 5s}]
policy: {rollout: {canary: 1, bake: 40s}}
dns: {zone: cluster.test, ttl: 2s}
