# A pool grows by two nodes whose checks fail from their start. The canary fails, and no client does.
cluster imap seed=1
host mail-1 region=a zone=a1 store=a
host mail-2 region=a zone=a1 store=a
host mail-3 region=a zone=a1 store=a
1s lose-store mail-2 mail-3 for=2m
5s canary t2
expect event canary.failed until=90s
expect never event canary.passed until=2m
expect never failures imap dns
-- t1 --
name: t1
pools: [{name: read, services: [imap], count: 1}]
dns: {zone: cluster.test, ttl: 2s}
-- t2 --
name: t2
pools: [{name: read, services: [imap], count: 3}]
policy: {rollout: {canary: 1, bake: 10s, on_fail: revert}}
dns: {zone: cluster.test, ttl: 2s}
