# A deaf process stays while a maintenance works on another node.
cluster imap combined=yes seed=1 round-trip=200
host mail-1 region=a zone=a1
host mail-2 region=b zone=b1
host mail-3 region=c zone=c1
40s deafen mail-1 for=220s
40s maintain mail-3 max=1 bake=2s deadline=20s takes=140s
expect always command mail-3 from=80s until=180s
expect never replaced until=180s
expect replaced mail-1
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, floor: 1, drain_timeout: 5s}]
