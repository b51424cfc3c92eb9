# Safe mode begins in a round, because the hosts of another store fall silent. Roster goes on afterwards.
cluster imap seed=1 round-trip=200 sessions=300
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
host mail-3 region=a zone=z3 empty=yes
host mail-4 region=a zone=z4 store=b
host mail-5 region=a zone=z5 store=b
host mail-6 region=a zone=z6 store=b
85s cut-host mail-4 mail-5 mail-6 for=80s
1s wait for=4m
expect given-up from=85s until=95s
expect always status safe-mode from=100s until=160s
expect never given-up from=100s until=165s
expect given-up from=165s
-- t1 --
name: t1
pools: [{name: a, services: [imap], all: true, where: {store: a}}, {name: b, services: [imap], all: true, where: {store: b}}]
services: [{name: imap, drain_timeout: 30s, drain_idle: 30s, rebalance_sessions: true}]
dns: {zone: cluster.test, ttl: 2s}
