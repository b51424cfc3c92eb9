# After a restore, a busy pool keeps the nodes that it has got since the snapshot.
cluster imap webdav seed=1 round-trip=200
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
host mail-3 region=a zone=z3
host mail-4 region=a zone=z4
host mail-5 region=a zone=z5
host mail-6 region=a zone=z6
1s restore after=30s
2s load total=500 for=50s
expect event node.confirmed from=31s
expect always working imap 5 from=30s until=55s
expect always size read 5 from=43s until=55s
-- t1 --
name: t1
pools:
  - {name: read, services: [imap], scale: {metric: logins, target: 100, min: 2, max: 5, shrink_after: 10s}}
  - {name: rest, services: [webdav], all: true}
services: [{name: imap, drain_timeout: 5s}, {name: webdav, drain_timeout: 5s}]
dns: {zone: cluster.test, ttl: 2s}
