# A new service reaches all nodes after its canary has baked, although the leader is cut off meanwhile.
cluster imap webdav seed=1 round-trip=200
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
host mail-3 region=b zone=b1
1s canary t2
10s cut-member leader for=15s
expect always reason CANARY_RUNS mail-1 from=6s until=20s
expect always working webdav 1 from=9s until=21s
expect event canary.passed from=21s until=55s
expect always working webdav 3 from=65s
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
dns: {zone: cluster.test, ttl: 2s}
-- t2 --
name: t2
pools: [{name: all, services: [imap, webdav], all: true}]
policy: {rollout: {canary: 1, bake: 20s}}
dns: {zone: cluster.test, ttl: 2s}
