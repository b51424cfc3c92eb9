# A drain waits for the floor of its zone, until the node becomes sick. The broken floor is not planned work.
cluster imap smtp-inbound combined=yes latency=20ms round-trip=100 schema=1 seed=1798888636008 writes=yes
host mail-1 region=c store=a zone=c1
host mail-2 region=b store=b zone=b2
host mail-3 region=b store=a zone=b2
host mail-4 region=a store=b zone=a1
host mail-5 region=a store=a zone=a2
13s switch-off mail-1 mail-2 mail-4 mail-5 for=32s
21s hang-store mail-1 mail-3 mail-4 for=26s
40s hang-store mail-1 mail-3 mail-4 for=13s
46s maintain mail-1 mail-2 mail-3 mail-5 bake=2s deadline=36s how=reboot max=3 takes=7s
51s hang-store mail-1 for=13s
expect event assignment.stop mail-1 imap
expect never status degraded planned from=50s until=80s
-- t1 --
name: t1
pools:
  - name: a
    services: [imap]
    all: true
    where: {store: a}
  - name: b
    services: [imap]
    all: true
    where: {store: b}
services:
  - name: imap
    floors:
      - min: 1
        where: {zone: c1}
    drain_timeout: 15s
policy:
  max_moving: 100%
  down_after: 10s
  replace_after: 54s
  return_after: 5s
  safe_mode_max: 1m
  drain_delay: 5s
