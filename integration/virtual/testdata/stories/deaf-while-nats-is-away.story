# A process that starts while NATS is away never hears. So all stay, and recover by themselves.
cluster imap combined=yes seed=2 round-trip=200
host mail-1 region=a zone=a1
host mail-2 region=b zone=b1
host mail-3 region=c zone=c1
40s deafen mail-1 mail-2 mail-3 how=nats for=240s
expect never status ok from=120s until=270s
expect never replaced
expect emptied mail-1
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, floor: 2, drain_timeout: 5s}]
