# Each region keeps two nodes. Only the region with three lets one drain.
cluster imap seed=1 round-trip=200 latency=5ms
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
host mail-3 region=b zone=b1
host mail-4 region=b zone=b2
host mail-5 region=b zone=b3
10s drain mail-1 mail-3 for=30s
expect always host mail-1 imap works
expect host mail-3 imap closed
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, floors: [{min: 2, per: region}], drain_timeout: 5s}]
policy: {max_moving: 100%}
dns: {zone: cluster.test, ttl: 2s}
