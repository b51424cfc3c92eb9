# Two of four nodes are sick and refuse clients. The drain of a healthy one waits.
cluster imap seed=1 round-trip=200
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
host mail-3 region=a zone=z3
host mail-4 region=a zone=z4
1s lose-store mail-3 mail-4 for=1m25s
70s drain mail-1 for=10s
expect always host mail-3 imap refused from=10s until=85s
expect reason SICK_NODES_NEED_IT mail-1
expect never event assignment.drain mail-1
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, drain_timeout: 5s}]
dns: {zone: cluster.test, ttl: 2s}
