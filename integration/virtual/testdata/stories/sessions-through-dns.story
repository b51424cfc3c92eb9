# Clients choose at random, so most of those that end do not reach the empty node. None ends twice.
cluster imap seed=1 round-trip=200 sessions=300 via=dns
host mail-1 region=a zone=z1 capacity=125
host mail-2 region=a zone=z2 capacity=125
host mail-3 region=a zone=z3 empty=yes capacity=125
1s wait for=7m
expect overfull
expect given-up 150
expect never given-up 301
expect never overfull from=6m30s
expect never reason CLIENTS_DO_NOT_MOVE
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, drain_timeout: 30s, drain_idle: 30s, rebalance_sessions: true}]
dns: {zone: cluster.test, ttl: 2s}
