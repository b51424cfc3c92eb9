# A floor breaks, and no repair is allowed. The next spare adds nothing to that floor, and still waits.
cluster imap seed=1
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1
host mail-4 region=a zone=a1
1s maintain mail-3 mail-4 max=1 bake=2s deadline=30s takes=20s
5s power-off mail-1 for=60s
expect event maintenance.node_done mail-3 until=50s
expect never event node.drain mail-4 until=65s
expect command mail-4 from=65s
-- t1 --
name: t1
pools: [{name: all, services: [imap], count: 2}]
services: [{name: imap, floor: 2, drain_timeout: 5s}]
policy: {repair: "off"}
