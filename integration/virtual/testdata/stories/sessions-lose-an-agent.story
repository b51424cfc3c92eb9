# A full node is cut off from the members while sessions are evened out. Its agent ends its lowered weight.
cluster imap seed=1 round-trip=200 sessions=400
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
host mail-3 region=a zone=z3
host mail-4 region=a zone=z4 empty=yes
70s cut-host mail-1 for=90s
expect always avoided mail-1 agent from=55s until=75s
expect never avoided from=110s until=160s
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, drain_timeout: 30s, drain_idle: 30s, rebalance_sessions: true}]
dns: {zone: cluster.test, ttl: 2s}
