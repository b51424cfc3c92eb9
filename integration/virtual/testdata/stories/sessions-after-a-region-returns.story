# Clients ask for the name of their region. When that returns, its clients go back, and the others stay.
# No weight steers them, so it takes longer.
cluster imap seed=2 round-trip=200 sessions=400 via=region
host mail-1 region=a zone=z1 capacity=150
host mail-2 region=a zone=z2 capacity=150
host mail-3 region=b zone=z3 capacity=150
host mail-4 region=b zone=z4 capacity=150
1s power-off mail-3 mail-4 for=40s
1s wait for=9m
expect always overfull mail-1 from=30s until=2m
expect always overfull mail-2 from=30s until=2m
expect never overfull from=8m30s
expect never given-up 401
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, drain_timeout: 30s, drain_idle: 30s, rebalance_sessions: true}]
dns: {zone: cluster.test, ttl: 2s}
