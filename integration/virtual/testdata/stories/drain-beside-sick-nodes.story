# Three of five nodes are sick and take clients. The drain of a healthy one waits.
cluster imap seed=1 round-trip=200
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
host mail-3 region=a zone=z3
host mail-4 region=a zone=z4
host mail-5 region=a zone=z5
1s lose-store mail-3 mail-4 mail-5 for=1m25s
70s drain mail-1 for=10s
expect always clients mail-3 imap gate from=12s until=80s
expect reason SICK_NODES_NEED_IT mail-1
expect never event assignment.drain mail-1
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, drain_timeout: 5s}]
policy: {safe_mode_above: 100%}
dns: {zone: cluster.test, ttl: 2s}
