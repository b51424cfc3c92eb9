# The load rises while the nodes are cut off. Status shows it soon after their figures arrive again.
cluster imap webdav seed=1
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
host mail-3 region=a zone=z3
host mail-4 region=a zone=z4
host mail-5 region=a zone=z5
host mail-6 region=a zone=z6
1s cut-host mail-1 mail-2 for=32s
2s load total=500 for=1m
expect event node.down mail-1
expect event node.down mail-2
expect reason POOL_OVERLOADED from=33s until=55s
expect never status ok from=55s until=62s
-- t1 --
name: t1
pools:
  - {name: read, services: [imap], scale: {metric: logins, target: 100, min: 2, max: 5, shrink_after: 10s}}
  - {name: rest, services: [webdav], all: true}
services: [{name: imap, drain_timeout: 5s}, {name: webdav, drain_timeout: 5s}]
policy: {repair: approve, rebalance: approve}
dns: {zone: cluster.test, ttl: 2s}
