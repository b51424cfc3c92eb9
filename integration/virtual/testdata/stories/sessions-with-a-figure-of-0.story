# One node claims to have no sessions. Its figure does not rise, so only the first round ends any.
cluster imap seed=1 round-trip=200 sessions=300
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
host mail-3 region=a zone=z3
1s miscount mail-1 total=0 for=5m
expect given-up
expect never given-up 21
expect event sessions.stopped
expect always sessions even from=1s
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, drain_timeout: 30s, drain_idle: 30s, rebalance_sessions: true}]
dns: {zone: cluster.test, ttl: 2s}
