# A balancer sends each client back, and Roster stops. It tries again when a node joins.
cluster imap seed=1 round-trip=200 sessions=300 via=sticky
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
host mail-3 region=a zone=z3 empty=yes
host mail-4 region=a zone=z4 late=yes
8m join mail-4
8m wait for=90s
expect reason CLIENTS_DO_NOT_MOVE until=8m
expect event sessions.rebalancing from=8m
expect given-up from=8m
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, drain_timeout: 30s, drain_idle: 30s, rebalance_sessions: true}]
dns: {zone: cluster.test, ttl: 2s}
