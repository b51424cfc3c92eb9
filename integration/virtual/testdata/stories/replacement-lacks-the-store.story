# The only spare has never reached the store, so the drain of mail-1 waits, and a maintenance is refused.
cluster imap seed=1
host mail-1 region=a zone=z1 store=a
host mail-2 region=a zone=z2 store=a
host mail-3 region=a zone=z3 store=a
1s lose-store mail-3 for=3m
5s drain mail-1 for=30s
60s maintain mail-1 mail-2 max=1 bake=5s deadline=60s takes=5s
expect reason SERVICE_CHECK_FAILS mail-3
expect reason NODE_DRAINING mail-1 until=35s
expect refused StartMaintenance MAINTENANCE_BLOCKED
-- t1 --
name: t1
pools: [{name: mailbox, services: [imap], count: 2}]
services: [{name: imap, floor: 2, drain_timeout: 5s}]
