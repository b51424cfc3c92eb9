# The policy holds the sessions until the operator approves.
cluster imap seed=1 round-trip=200 sessions=300
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
host mail-3 region=a zone=z3 empty=yes
90s approve for=10s
1s wait for=150s
expect always reason SESSIONS_NEED_PLAN from=50s until=88s
expect never given-up until=90s
expect never avoided until=90s
expect given-up from=90s until=150s
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, drain_timeout: 30s, drain_idle: 30s, rebalance_sessions: true}]
dns: {zone: cluster.test, ttl: 2s}
policy: {rebalance: approve}
