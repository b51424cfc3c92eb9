# A pool is far above its target, and its growth waits for an approval. Status is not OK.
cluster imap webdav seed=1 round-trip=200
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
host mail-3 region=a zone=z3
host mail-4 region=a zone=z4
host mail-5 region=a zone=z5
host mail-6 region=a zone=z6
1s load total=500 for=45s
expect always reason POOL_OVERLOADED from=20s until=45s
expect always reason POLICY_NEEDS_APPROVAL from=20s until=45s
expect never status ok from=20s until=45s
-- t1 --
name: t1
pools:
  - {name: read, services: [imap], scale: {metric: logins, target: 100, min: 2, max: 5, shrink_after: 10s}}
  - {name: rest, services: [webdav], all: true}
services: [{name: imap, drain_timeout: 5s}, {name: webdav, drain_timeout: 5s}]
policy: {rebalance: approve}
dns: {zone: cluster.test, ttl: 2s}
