# A drain by hand keeps the deadline of the maintenance, so the sessions end in time and the work begins.
cluster imap seed=1 round-trip=200 latency=5ms
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
60s maintain mail-1 max=1 bake=2s deadline=15s takes=3s
63s drain mail-1 for=40s
expect event node.drain mail-1 from=63s
expect always host mail-1 imap closed from=72s until=102s
expect command mail-1 until=82s
expect never event maintenance.stopped
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, drain_timeout: 10m}]
dns: {zone: cluster.test, ttl: 2s}
