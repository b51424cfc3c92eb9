# A maintenance does not take the last node of a store.
cluster imap seed=1 round-trip=200
host mail-1 region=a zone=z1 store=a
host mail-2 region=a zone=z2 store=a
host mail-3 region=a zone=z3 store=b
1s maintain mail-3 max=1 bake=2s deadline=30s takes=40s
expect refused StartMaintenance MAINTENANCE_BLOCKED
expect always host mail-3 imap works
-- t1 --
name: t1
pools:
  - {name: a, services: [imap], where: {store: a}, all: true}
  - {name: b, services: [imap], where: {store: b}, all: true}
services: [{name: imap, drain_timeout: 5s}]
dns: {zone: cluster.test, ttl: 2s}
