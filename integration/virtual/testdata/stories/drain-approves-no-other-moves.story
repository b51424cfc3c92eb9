# The start on a new node waits for an approval, also during the drain of a node with another store.
cluster imap seed=1 round-trip=200
host mail-1 region=a zone=z1 store=a
host mail-2 region=a zone=z2 store=a
host mail-3 region=a zone=z3 store=b
host mail-4 region=a zone=z4 store=b late=yes
1s join mail-4
20s drain mail-1 for=10s
expect reason NODE_DRAINING mail-1
expect always reason MOVE_HELD mail-4 from=8s until=29s
expect never event assignment.start mail-4 until=29s
-- t1 --
name: t1
pools:
  - {name: a, services: [imap], where: {store: a}, all: true}
  - {name: b, services: [imap], where: {store: b}, all: true}
services: [{name: imap, drain_timeout: 5s}]
policy: {rebalance: approve}
dns: {zone: cluster.test, ttl: 2s}
