# One process stays deaf after an outage of NATS. It is replaced once the others have heard for a while.
cluster imap combined=yes seed=1 round-trip=200
host mail-1 region=a zone=a1
host mail-2 region=b zone=b1
host mail-3 region=c zone=c1
40s deafen mail-1 mail-2 mail-3 how=nats for=150s
40s deafen mail-1 for=400s
expect never replaced until=250s
expect replaced mail-1
expect always status ok from=400s
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, floor: 2, drain_timeout: 5s}]
