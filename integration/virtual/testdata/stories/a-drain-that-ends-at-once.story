# A drain begins and ends at the same moment. With schema 2, it approves the starts that wait.
cluster imap webdav round-trip=100 schema=1 seed=1798788383192
host mail-1 region=c store=a zone=c2
host mail-2 region=b store=a zone=b1
host mail-3 region=a store=a zone=a1
host mail-5 late=yes region=b store=a zone=b2
26s maintain mail-1 mail-2 bake=6s deadline=28s how=command max=1 takes=13s
26s maintain mail-2 mail-3 bake=3s deadline=29s how=command max=1 takes=12s
39s abort
41s max-schema schema=2
55s join mail-5 for=57s how=other-store
1m15s maintain mail-2 bake=3s deadline=33s how=restart max=1 takes=11s
expect reason MOVE_HELD mail-5 until=74s
expect event node.undrain mail-2 from=75s until=82s
expect event assignment.start mail-5 imap from=75s until=82s
expect never event plan.approved
-- t1 --
name: t1
pools:
  - name: all
    services: [imap, webdav]
    all: true
services:
  - name: imap
    floor: 2
    drain_timeout: 9s
  - name: webdav
    drain_timeout: 12s
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 29s
  return_after: 5s
  safe_mode_max: 1m
  repair: approve
  rebalance: approve
  drain_delay: 5s
