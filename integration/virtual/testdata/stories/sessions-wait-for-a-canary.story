# A canary bakes beside an empty host. Sessions end only after the rollout, since its next steps may move them again.
cluster imap webdav seed=1 round-trip=200 sessions=400
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
host mail-3 region=a zone=z3 empty=yes
1s canary t2
1s wait for=5m
expect always reason CANARY_RUNS from=10s until=150s
expect event canary.passed from=150s
expect given-up from=150s
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, drain_timeout: 30s, drain_idle: 30s, rebalance_sessions: true}]
dns: {zone: cluster.test, ttl: 2s}
-- t2 --
name: t2
pools: [{name: all, services: [imap, webdav], all: true}]
services: [{name: imap, drain_timeout: 30s, drain_idle: 30s, rebalance_sessions: true}]
policy: {rollout: {canary: 1, bake: 150s}}
dns: {zone: cluster.test, ttl: 2s}
