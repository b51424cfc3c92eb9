# A freeze begins in the delay of a drain. The port stays open until the freeze ends.
cluster imap seed=1 round-trip=200 latency=5ms
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
11s drain mail-1 for=45s
13s freeze mail-1 service=imap how=node for=25s
expect event assignment.drain mail-1 until=13s
expect always host mail-1 imap works until=38s
expect host mail-1 imap closed from=38s
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, floor: 1, drain_timeout: 5s}]
dns: {zone: cluster.test, ttl: 2s}
