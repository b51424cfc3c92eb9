# The repair of a sick node's slot needs its approval, also after the floor has returned.
cluster imap webdav housekeeping round-trip=200 seed=1798421256116
host mail-1 region=a store=a zone=a2
host mail-2 region=c store=a zone=c2
host mail-3 region=b store=a zone=b1
host mail-4 region=a store=a zone=a1
1s fail-check mail-2 mail-3 mail-4 for=53s
1s fail-check mail-2 for=2m
35s fail-check mail-1 mail-2 for=41s
39s fail-check mail-1 mail-2 for=48s
expect status floor-broken from=70s until=85s
expect never status floor-broken from=98s
expect always reason MOVE_HELD mail-4 from=70s until=118s
expect never event assignment.start mail-4 until=120s
-- t1 --
name: t1
pools:
  - name: all
    services: [imap]
    count: 3
  - name: chores
    services: [housekeeping]
    count: 1
    shared: true
services:
  - name: imap
    floor: 2
    drain_timeout: 10s
  - name: housekeeping
    drain_timeout: 5s
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 22s
  return_after: 5s
  safe_mode_max: 1m
  repair: approve
  rebalance: auto
  drain_delay: 6s
dns:
  zone: cluster.test
  ttl: 2s
