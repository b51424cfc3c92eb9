# An agent that reaches no member cannot know of a freeze, so it keeps a deaf process.
cluster imap combined=yes seed=1 round-trip=200
host mail-1 region=a zone=a1
host mail-2 region=b zone=b1
host mail-3 region=c zone=c1
40s deafen mail-1 for=200s
60s cut-host mail-1 for=130s
expect never replaced until=190s
expect replaced mail-1
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, floor: 2, drain_timeout: 5s}]
