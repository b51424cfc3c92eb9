# A freeze holds the drain of one of a store's two nodes. The other one is removed, so the drain must wait.
cluster imap seed=1 round-trip=200
host mail-1 region=a zone=z1 store=a
host mail-2 region=a zone=z2 store=a
host mail-3 region=a zone=z3 store=b
host mail-4 region=a zone=z4 store=b
1s freeze mail-3 how=node service=imap for=30s
2s drain mail-3 for=55s
3s remove mail-4 for=55s how=force
expect event node.removed mail-4 until=10s
expect always reason LAST_NODE_OF_STORE mail-3 from=35s until=55s
expect always host mail-3 imap works
-- t1 --
name: t1
pools:
  - {name: a, services: [imap], where: {store: a}, all: true}
  - {name: b, services: [imap], where: {store: b}, all: true}
services: [{name: imap, drain_timeout: 5s}]
dns: {zone: cluster.test, ttl: 2s}
