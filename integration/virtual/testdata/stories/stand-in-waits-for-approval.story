# With `repair: approve`, the stand-in starts only after the approval.
cluster imap seed=1 round-trip=200 latency=5ms
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
15s power-off mail-1 for=60s
55s approve for=6s
expect always working imap 0 from=17s until=55s
expect host mail-2 imap works until=65s
-- t1 --
name: t1
pools: [{name: all, services: [imap], count: 1}]
services: [{name: imap, floor: 1, drain_timeout: 5s}]
policy: {repair: approve}
dns: {zone: cluster.test, ttl: 2s}
