# The three hosts of one region lose their power. That begins no safe mode.
cluster imap seed=1 round-trip=200 latency=5ms
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
host mail-3 region=b zone=b1
host mail-4 region=b zone=b2
host mail-5 region=c zone=c1
host mail-6 region=c zone=c2
host mail-7 region=c zone=c3
1s power-off mail-5 mail-6 mail-7 for=35s
expect never event safe_mode.entered
expect never failures from=18s until=35s
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, floor: 1, drain_timeout: 5s}]
dns: {zone: cluster.test, ttl: 2s}
