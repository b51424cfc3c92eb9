# Logins wait on the empty node, so the rounds get smaller. Full rounds would have ended 130 sessions after 3 minutes.
cluster imap seed=1 round-trip=200 sessions=600
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
host mail-3 region=a zone=z3 empty=yes
1s slow-logins mail-3 for=3m
1s wait for=7m
expect given-up 30 until=3m
expect never given-up 90 until=3m
expect always sessions even from=6m50s
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, drain_timeout: 30s, drain_idle: 30s, rebalance_sessions: true}]
dns: {zone: cluster.test, ttl: 2s}
