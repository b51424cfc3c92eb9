# A maintenance begins in a round. The members stop that with the next heartbeat, before the leader has looked again.
cluster imap seed=3 round-trip=200 sessions=600
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
host mail-3 region=a zone=z3 empty=yes
94s maintain mail-3 max=1 bake=5s deadline=60s takes=5s
expect given-up from=85s until=94s
expect never given-up from=97s until=140s
expect command mail-3
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, drain_timeout: 30s, drain_idle: 30s, rebalance_sessions: true}]
dns: {zone: cluster.test, ttl: 2s}
