# A service starts on a host whose store hangs. It is not ready, so it does not count as a node of its store.
cluster imap seed=1 round-trip=200
host mail-1 region=a zone=z1 store=a
host mail-2 region=a zone=z2 store=a
host mail-3 region=a zone=z3 store=b
1s drain mail-1 for=35s
15s hang-store mail-1 for=45s
45s drain mail-2 for=10s
expect always host mail-1 imap refused from=44s until=58s
expect reason DRAINS_PENDING mail-2
expect always clients mail-2 imap list
-- t1 --
name: t1
pools:
  - {name: a, services: [imap], where: {store: a}, all: true}
  - {name: b, services: [imap], where: {store: b}, all: true}
services: [{name: imap, drain_timeout: 5s}]
dns: {zone: cluster.test, ttl: 2s}
