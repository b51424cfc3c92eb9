# A written floor of 0 lets the only node drain. Status does not call that OK.
cluster imap seed=1 round-trip=200 latency=5ms
host mail-1 region=a zone=a1
10s drain mail-1 for=35s
expect never refused
expect incidents 2
expect host mail-1 imap closed
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, floor: 0, drain_timeout: 5s}]
dns: {zone: cluster.test, ttl: 2s}
