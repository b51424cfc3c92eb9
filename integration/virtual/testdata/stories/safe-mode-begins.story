# Three hosts of three regions are cut off together. Safe mode begins, and ends when they return.
cluster imap seed=1 round-trip=200 latency=5ms
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
host mail-3 region=b zone=b1
host mail-4 region=b zone=b2
host mail-5 region=c zone=c1
host mail-6 region=c zone=c2
1s cut-host mail-1 mail-3 mail-5 for=40s
expect always status safe-mode from=16s until=40s
expect event safe_mode.exited from=41s until=55s
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, floor: 1, drain_timeout: 5s}]
dns: {zone: cluster.test, ttl: 2s}
