# Shares follow the capacities, and HAProxy has its weights from the agents. 200 sessions must move.
cluster imap seed=1 round-trip=200 sessions=500
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
host mail-3 region=a zone=z3
host mail-4 region=a zone=z4 empty=yes capacity=200
1s wait for=5m
expect always avoided mail-1 haproxy from=50s until=90s
expect always avoided mail-1 agent from=50s until=90s
expect given-up 160
expect never given-up 301
expect always sessions even from=4m30s
expect never avoided from=4m50s
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, drain_timeout: 30s, drain_idle: 30s, rebalance_sessions: true}]
dns: {zone: cluster.test, ttl: 2s}
