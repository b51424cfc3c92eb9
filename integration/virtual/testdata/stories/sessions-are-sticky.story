# A balancer sends each client back. Roster stops, restores the weights, and says so. It tries again only after
# `node retry`.
cluster imap seed=1 round-trip=200 sessions=300 via=sticky
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
host mail-3 region=a zone=z3 empty=yes
10m retry mail-1
10m wait for=80s
expect event sessions.stopped until=8m
expect always reason CLIENTS_DO_NOT_MOVE from=8m until=10m
expect never given-up 61 until=10m
expect never given-up from=8m until=10m
expect never avoided from=8m until=10m
expect given-up from=10m
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, drain_timeout: 30s, drain_idle: 30s, rebalance_sessions: true}]
dns: {zone: cluster.test, ttl: 2s}
