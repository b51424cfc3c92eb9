# nginx has its weights from the file, and forgets its counts at each reload. 100 sessions must move.
# The empty node gets half of the clients, so twice as many end.
cluster imap seed=1 round-trip=200 sessions=400 via=nginx
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
host mail-3 region=a zone=z3
host mail-4 region=a zone=z4 empty=yes
1s wait for=5m
expect always avoided mail-1 nginx from=50s until=90s
expect never given-up 226
expect always sessions even from=4m
expect never avoided from=4m30s
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, drain_timeout: 30s, drain_idle: 30s, rebalance_sessions: true}]
dns: {zone: cluster.test, ttl: 2s}
