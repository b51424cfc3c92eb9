# One node claims ten times its sessions. It keeps its share by its own count, so none ends.
cluster imap seed=1 round-trip=200 sessions=300
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
host mail-3 region=a zone=z3
1s miscount mail-1 total=1000 for=2m
expect event sessions.rebalancing
expect never given-up
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, drain_timeout: 30s, drain_idle: 30s, rebalance_sessions: true}]
dns: {zone: cluster.test, ttl: 2s}
