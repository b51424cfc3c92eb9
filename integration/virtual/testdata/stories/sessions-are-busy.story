# Nearly all clients work without a pause. Roster leaves them alone, and says why.
cluster imap seed=1 round-trip=200 sessions=300 busy=97
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
host mail-3 region=a zone=z3 empty=yes
1s wait for=5m
expect never given-up 20
expect reason FEW_QUIET_SESSIONS
expect never avoided from=4m55s
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, drain_timeout: 30s, drain_idle: 30s, rebalance_sessions: true}]
dns: {zone: cluster.test, ttl: 2s}
