# A drain closes the port, and lets open sessions go on until its drain_timeout.
cluster imap seed=1 round-trip=200 latency=5ms
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
60s drain mail-1 for=30s
130s drain mail-2 for=30s
200s drain mail-1 for=30s
expect host mail-1 imap closed until=70s
expect never cut until=72s
expect cut
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, drain_timeout: 8s}]
dns: {zone: cluster.test, ttl: 2s}
