# A pool is far above its target, and the only other node is drained. Status does not call that planned work.
cluster imap webdav seed=1 round-trip=200
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
host mail-3 region=a zone=z3
1s drain mail-3 for=1m10s
20s load total=500 for=45s
expect always reason NODE_DRAIN_DONE mail-3 from=8s until=68s
expect always reason POOL_LACKS_NODES from=40s until=65s
expect never status * planned from=40s until=65s
-- t1 --
name: t1
pools:
  - {name: read, services: [imap], scale: {metric: logins, target: 100, min: 2, max: 5, shrink_after: 10s}}
  - {name: rest, services: [webdav], count: 1, shared: true}
services: [{name: imap, drain_timeout: 5s}, {name: webdav, drain_timeout: 5s}]
dns: {zone: cluster.test, ttl: 2s}
