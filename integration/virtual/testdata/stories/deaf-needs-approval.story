# Without automatic repairs, a deaf process is left to the operator.
cluster imap combined=yes seed=1 round-trip=200
host mail-1 region=a zone=a1
host mail-2 region=b zone=b1
host mail-3 region=c zone=c1
40s deafen mail-1 for=150s
expect always status degraded from=110s until=190s
expect never replaced
-- t1 --
name: t1
policy: {repair: approve}
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, floor: 2, drain_timeout: 5s}]
