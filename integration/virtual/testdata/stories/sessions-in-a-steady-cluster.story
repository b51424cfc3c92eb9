# Clients come and go, and choose their nodes at random. No session ends.
cluster imap seed=1 round-trip=200 sessions=300 via=dns
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
host mail-3 region=a zone=z3
host mail-4 region=a zone=z4
1s sessions total=500 for=2m
130s sessions total=150 for=2m
260s sessions total=300 for=2m
expect never given-up
expect never avoided
expect never event sessions.rebalancing
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, drain_timeout: 30s, drain_idle: 30s, rebalance_sessions: true}]
dns: {zone: cluster.test, ttl: 2s}
