# A drain waits for the floor of its zone, although other zones have nodes to spare.
cluster imap seed=1 round-trip=200 latency=5ms
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
host mail-3 region=b zone=b1
10s drain mail-1 mail-3 for=30s
expect always host mail-1 imap works
expect host mail-3 imap closed
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, floors: [{min: 1, where: {zone: a1}}], drain_timeout: 5s}]
policy: {max_moving: 100%}
dns: {zone: cluster.test, ttl: 2s}
