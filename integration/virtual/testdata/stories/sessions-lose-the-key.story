# The operator removes the key in a round.
cluster imap seed=1 round-trip=200 sessions=600
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
host mail-3 region=a zone=z3 empty=yes
94s apply t2
1s wait for=150s
expect given-up from=85s until=94s
expect never given-up from=97s
expect never avoided from=110s
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, drain_timeout: 30s, drain_idle: 30s, rebalance_sessions: true}]
dns: {zone: cluster.test, ttl: 2s}
-- t2 --
name: t2
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, drain_timeout: 30s, drain_idle: 30s}]
dns: {zone: cluster.test, ttl: 2s}
