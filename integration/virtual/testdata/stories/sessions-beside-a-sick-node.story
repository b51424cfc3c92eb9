# A node gets sick in a round, and loses its sessions. The others keep theirs until it is well.
cluster imap seed=1 round-trip=200 sessions=400
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
host mail-3 region=a zone=z3
host mail-4 region=a zone=z4 empty=yes
90s lose-store mail-1 for=100s
1s wait for=8m
expect given-up from=80s until=95s
expect never given-up from=100s until=190s
expect ended mail-1 imap
expect always sessions even from=7m50s
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, drain_timeout: 30s, drain_idle: 30s, rebalance_sessions: true}]
dns: {zone: cluster.test, ttl: 2s}
