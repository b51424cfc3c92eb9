# The members lose their majority while sessions are evened out. The lowered weights end in every balancer.
cluster imap seed=1 round-trip=200 sessions=400 via=nginx
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
host mail-3 region=a zone=z3
host mail-4 region=a zone=z4 empty=yes
70s kill-member m1 m2 for=90s
expect always avoided mail-1 nginx from=55s until=70s
expect always avoided mail-1 haproxy from=55s until=70s
expect always avoided mail-1 agent from=55s until=70s
expect never avoided from=110s until=160s
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, drain_timeout: 30s, drain_idle: 30s, rebalance_sessions: true}]
dns: {zone: cluster.test, ttl: 2s}
