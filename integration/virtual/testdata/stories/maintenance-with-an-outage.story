# The operator accepts an outage for the only node of a store. Status does not call that planned work.
cluster imap seed=1 round-trip=200
host mail-1 region=a zone=z1 store=a
host mail-2 region=a zone=z2 store=a
host mail-3 region=a zone=z3 store=b
1s maintain mail-2 mail-3 max=2 bake=2s deadline=30s takes=40s how=allow-stop
expect always command mail-3 from=92s until=115s
expect always reason USERS_WITHOUT_NODE mail-3 from=90s until=115s
expect never status * planned from=90s until=115s
-- t1 --
name: t1
pools:
  - {name: a, services: [imap], where: {store: a}, all: true}
  - {name: b, services: [imap], where: {store: b}, all: true}
services: [{name: imap, drain_timeout: 5s}]
dns: {zone: cluster.test, ttl: 2s}
