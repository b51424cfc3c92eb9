# Checks, drivers and the tools of a queue do their work, and tell no result. No client fails, and no mail is doubled.
cluster imap smtp-inbound seed=1 round-trip=200 latency=5ms
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
host mail-3 region=b zone=b1
1s lose-result mail-1 how=check for=20s
25s lose-result mail-2 how=driver for=30s
26s drain mail-2 for=20s
60s move-queue mail-3 after=3s
70s lose-result mail-3 how=queue-tool for=10s
expect always clients mail-1 imap list
expect status degraded until=21s
expect host mail-2 imap closed
expect mail mail-3 held
expect never failures
-- t1 --
name: t1
pools: [{name: all, services: [imap, smtp-inbound], all: true}]
services: [{name: imap, floor: 1, drain_timeout: 5s}]
dns: {zone: cluster.test, ttl: 2s}
