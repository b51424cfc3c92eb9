# The only node dies under a freeze. Its stand-in starts only when the freeze ends.
cluster imap seed=1 round-trip=200 latency=5ms
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
1s freeze mail-1 service=imap how=all for=40s
3s power-off mail-1 for=60s
expect always working imap 0 from=5s until=40s
expect host mail-2 imap works from=41s until=50s
-- t1 --
name: t1
pools: [{name: all, services: [imap], count: 1}]
services: [{name: imap, floor: 1, drain_timeout: 5s}]
dns: {zone: cluster.test, ttl: 2s}
