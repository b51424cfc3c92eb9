# Store b loses one of its two nodes. The nearest host of another pool has store a, so the other one stands in.
cluster imap smtp-inbound seed=1 round-trip=200
host mail-1 region=a zone=z1 store=a
host mail-2 region=a zone=z2 store=b
host mail-3 region=a zone=z3 store=b
host mail-4 region=a zone=z2 store=a
host mail-5 region=a zone=z5 store=b
20s power-off mail-2 for=25s
expect host mail-5 imap works from=30s until=45s
expect never host mail-4 imap works
-- t1 --
name: t1
pools:
  - {name: a, services: [imap], where: {store: a}, count: 1}
  - {name: b, services: [imap], where: {store: b}, count: 2}
  - {name: rest, services: [smtp-inbound], nodes: [mail-4, mail-5], all: true}
services: [{name: imap, floor: 3, drain_timeout: 5s}]
policy: {return_after: 5s}
dns: {zone: cluster.test, ttl: 2s}
