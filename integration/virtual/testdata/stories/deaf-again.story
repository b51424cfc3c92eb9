# A new process that is deaf too stays. When it recovers, it forgets what it has cached.
cluster imap combined=yes seed=1 round-trip=200
host mail-1 region=a zone=a1
host mail-2 region=b zone=b1
host mail-3 region=c zone=c1
40s deafen mail-1 how=also-new for=270s
expect replaced mail-1
expect never emptied until=310s
expect emptied mail-1
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, floor: 2, drain_timeout: 5s}]
