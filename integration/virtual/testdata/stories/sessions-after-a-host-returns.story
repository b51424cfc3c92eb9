# A host returns after a power cut. 75 sessions must move, and at most 1.5 times as many end.
cluster imap seed=1 round-trip=200 sessions=300
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
host mail-3 region=a zone=z3
host mail-4 region=a zone=z4
1s power-off mail-2 for=60s
1s wait for=5m
expect always sessions uneven from=70s until=2m
expect never given-up until=90s
expect never given-up 113
expect always sessions even from=4m50s
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, drain_timeout: 30s, drain_idle: 30s, rebalance_sessions: true}]
dns: {zone: cluster.test, ttl: 2s}
