# One wrong figure that names a store does not take a pool to its max.
cluster imap webdav seed=1 round-trip=200
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
host mail-3 region=a zone=z3
host mail-4 region=a zone=z4
host mail-5 region=a zone=z5
host mail-6 region=a zone=z6
1s claim mail-1 how=figure-with-store for=20s
expect reason FIGURE_CAPPED mail-1
expect never size read 5
-- t1 --
name: t1
pools:
  - {name: read, services: [imap], scale: {metric: logins, target: 100, min: 2, max: 5, shrink_after: 10s}}
  - {name: rest, services: [webdav], all: true}
services: [{name: imap, drain_timeout: 5s}, {name: webdav, drain_timeout: 5s}]
dns: {zone: cluster.test, ttl: 2s}
