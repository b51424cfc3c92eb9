# A host with another store only observes. The rendered files still follow a move.
cluster imap seed=1 round-trip=200
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
host mail-3 region=a zone=z3 late=yes
1s join mail-3 how=other-store for=1m10s
10s apply t2
expect always reason NODE_OBSERVES mail-3 from=8s until=68s
expect always clients mail-2 imap haproxy from=25s
expect always clients mail-2 imap nginx from=25s
expect never clients mail-3
-- t1 --
name: t1
pools: [{name: all, services: [imap], nodes: [mail-1], count: 1}]
services: [{name: imap, drain_timeout: 5s}]
dns: {zone: cluster.test, ttl: 2s}
-- t2 --
name: t2
pools: [{name: all, services: [imap], nodes: [mail-2], count: 1}]
services: [{name: imap, drain_timeout: 5s}]
dns: {zone: cluster.test, ttl: 2s}
