# Agents restart in a round. They do not end the sessions of that round again.
cluster imap seed=1 round-trip=200 sessions=600
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
host mail-3 region=a zone=z3 empty=yes
94s restart-agent mail-1 mail-2
1s wait for=5m
expect given-up from=85s until=94s
expect never given-up 301
expect always sessions even from=4m50s
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, drain_timeout: 30s, drain_idle: 30s, rebalance_sessions: true}]
dns: {zone: cluster.test, ttl: 2s}
