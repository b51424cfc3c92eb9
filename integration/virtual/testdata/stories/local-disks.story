# Users are on local disks. A maintenance takes no such node without allow-stop, and with it one at a time.
cluster imap seed=1 local=yes
host mail-1 region=a zone=z1 store=a
host mail-2 region=a zone=z2 store=b
host mail-3 region=a zone=z3 store=c
1s maintain mail-1 mail-2 mail-3 max=3 bake=1s deadline=30s takes=3s
5s maintain mail-1 mail-2 mail-3 max=3 bake=1s deadline=30s takes=3s how=allow-stop
expect refused StartMaintenance MAINTENANCE_BLOCKED until=4s
expect reason OUTAGE_WAITS
expect never working imap 1
expect event maintenance.done
-- t1 --
name: t1
pools:
  - {name: a, services: [imap], where: {store: a}, all: true}
  - {name: b, services: [imap], where: {store: b}, all: true}
  - {name: c, services: [imap], where: {store: c}, all: true}
services: [{name: imap, drain_timeout: 2s}]
policy: {max_moving: 100%, drain_delay: 5s}
dns: {zone: cluster.test, ttl: 2s}
