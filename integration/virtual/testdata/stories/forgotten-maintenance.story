# A maintenance has lost its script. A pool still grows.
cluster imap webdav seed=1 round-trip=200
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
host mail-3 region=a zone=z3
host mail-4 region=a zone=z4
host mail-5 region=a zone=z5
host mail-6 region=a zone=z6
1s maintain mail-5 mail-6 max=1 bake=2s deadline=30s takes=3s
4s vanish for=10s
10s load total=500 for=45s
expect always reason MAINTENANCE_NO_CALLER from=25s until=55s
expect always working imap 4 from=35s until=55s
-- t1 --
name: t1
pools:
  - {name: read, services: [imap], scale: {metric: logins, target: 100, min: 2, max: 5, shrink_after: 10s}}
  - {name: rest, services: [webdav], all: true}
services: [{name: imap, drain_timeout: 5s}, {name: webdav, drain_timeout: 5s}]
dns: {zone: cluster.test, ttl: 2s}
