# All users fail on the empty host, and only a verifier sees that. Sessions end only after the host works again.
cluster imap seed=1 round-trip=200 sessions=400 outside=yes
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
host mail-3 region=a zone=z3 empty=yes
1s fail-unseen mail-3 for=150s how=now
1s wait for=5m
expect always reason VERIFY_FAILS mail-3 from=40s until=150s
expect given-up from=150s
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, drain_timeout: 30s, drain_idle: 30s, rebalance_sessions: true}]
dns: {zone: cluster.test, ttl: 2s}
