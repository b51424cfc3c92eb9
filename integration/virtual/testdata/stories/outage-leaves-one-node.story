# After an outage, a node without peers has nothing to hear. Status becomes OK again.
cluster imap combined=yes seed=1 round-trip=200
host mail-1 region=a zone=a1
host mail-2 region=b zone=b1
40s drain mail-2 for=160s
70s lose-store mail-1 for=15s
70s deafen mail-1 for=15s
expect never status ok from=80s until=140s
expect status ok from=150s until=195s
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, floor: 1, drain_timeout: 5s}]
