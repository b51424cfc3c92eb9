# The leader dies in a round. The next one looks again, and finishes. 100 sessions must move.
cluster imap seed=1 round-trip=200 sessions=300
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
host mail-3 region=a zone=z3 empty=yes
95s kill-member leader for=20s
1s wait for=5m
expect given-up from=85s until=95s
expect event sessions.rebalancing from=100s
expect never given-up 151
expect always sessions even from=4m50s
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, drain_timeout: 30s, drain_idle: 30s, rebalance_sessions: true}]
dns: {zone: cluster.test, ttl: 2s}
