# A maintenance adds its deadline to a drain by hand. The node stays drained after the work.
cluster imap seed=1 round-trip=200 latency=5ms
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
63s maintain mail-1 max=1 bake=2s deadline=15s takes=3s
60s drain mail-1 for=60s
expect always host mail-1 imap closed from=72s until=119s
expect command mail-1 until=85s
expect never event maintenance.stopped
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, drain_timeout: 10m}]
dns: {zone: cluster.test, ttl: 2s}
