# The stand-ins for two sick nodes cannot reach the store either, so their checks never pass.
# A drain begins meanwhile, and a maintenance is refused.
cluster imap seed=1
host mail-1 region=a zone=z1 store=a
host mail-2 region=a zone=z2 store=a
host mail-3 region=a zone=z3 store=a
host mail-4 region=a zone=z4 store=a
host mail-5 region=a zone=z5 store=a
1s lose-store mail-1 mail-2 mail-3 mail-4 mail-5 for=3m
80s drain mail-3 for=10s
100s maintain mail-1 mail-4 max=1 bake=5s deadline=30s takes=5s
120s drain mail-1 for=20s
expect always reason SERVICE_CHECK_FAILS mail-4 from=78s until=175s
expect event assignment.drain mail-3 imap
expect refused StartMaintenance MAINTENANCE_BLOCKED
expect reason SICK_NODES_NEED_IT mail-1
expect never event assignment.drain mail-1 until=175s
-- t1 --
name: t1
pools: [{name: mailbox, services: [imap], count: 2}]
services: [{name: imap, floor: 2, drain_timeout: 5s}]
policy: {safe_mode_above: 100%, replace_after: 90s}
