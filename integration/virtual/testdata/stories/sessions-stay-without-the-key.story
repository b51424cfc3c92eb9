# Without rebalance_sessions, an empty node stays empty. Status has a note.
cluster imap seed=1 round-trip=200 sessions=300
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
host mail-3 region=a zone=z3 empty=yes
1s wait for=2m
expect always sessions uneven from=1s
expect reason SESSIONS_UNEVEN
expect always status ok
expect never given-up
expect never avoided
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, drain_timeout: 30s, drain_idle: 30s}]
dns: {zone: cluster.test, ttl: 2s}
