# A maintenance leaves each host empty for its long bake. The sessions are evened out once, after the last host.
cluster imap seed=1 round-trip=200 sessions=300
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
host mail-3 region=a zone=z3
1s maintain mail-1 mail-2 max=1 bake=80s deadline=60s takes=5s
1s wait for=9m30s
expect always status ok planned from=10s until=4m
expect reason WORK_IS_UNDER_WAY
expect never event sessions.rebalancing until=4m
expect never event sessions.stopped
expect always sessions even from=9m15s
expect never given-up 200
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, drain_timeout: 30s, drain_idle: 30s, rebalance_sessions: true}]
dns: {zone: cluster.test, ttl: 2s}
