# A deaf process stays until safe mode ends.
cluster imap combined=yes seed=1 round-trip=200
host mail-1 region=a zone=a1
host mail-2 region=b zone=b1
host mail-3 region=c zone=c1
host mail-4 region=a zone=a2
host mail-5 region=b zone=b2
40s deafen mail-1 for=200s
60s cut-host mail-3 mail-4 mail-5 for=130s
expect status safe-mode
expect replaced mail-1 from=190s
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, floor: 2, drain_timeout: 5s}]
