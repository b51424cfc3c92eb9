# The last node of store b is removed. The backends of store a keep their names.
cluster imap seed=1 round-trip=200
host mail-1 region=a zone=z1 store=a
host mail-2 region=a zone=z2 store=a
host mail-3 region=a zone=z3 store=b
1s remove mail-3 how=force for=20s
expect event node.removed mail-3 until=8s
expect always clients mail-1 imap haproxy
expect always clients mail-1 imap nginx
expect always status floor-broken from=5s until=20s
-- t1 --
name: t1
pools:
  - {name: a, services: [imap], where: {store: a}, all: true}
  - {name: b, services: [imap], where: {store: b}, all: true}
services: [{name: imap, drain_timeout: 5s}]
dns: {zone: cluster.test, ttl: 2s}
