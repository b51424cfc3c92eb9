# A pool grows from two nodes to four, and status names the full ones. 190 sessions must move. Within five minutes
# the new nodes have their share, and at most 1.5 times as many have ended.
cluster imap seed=1 round-trip=200 sessions=190
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
host mail-3 region=a zone=z3
host mail-4 region=a zone=z4
host mail-5 region=a zone=z5
1s sessions total=380 for=10s
1s wait for=6m
expect size all 4 until=30s
expect always status degraded from=60s until=2m
expect always sessions even from=5m20s
expect always status ok from=5m20s
expect never given-up 286
expect event sessions.rebalanced
expect never failures
-- t1 --
name: t1
pools: [{name: all, services: [imap], scale: {metric: sessions, target: 100, min: 2, max: 5}}]
services: [{name: imap, drain_timeout: 30s, drain_idle: 30s, rebalance_sessions: true}]
dns: {zone: cluster.test, ttl: 2s}
