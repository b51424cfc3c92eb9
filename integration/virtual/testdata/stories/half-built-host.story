# A half-built host only observes. It gets no clients, although the pool takes all nodes.
cluster imap seed=1 round-trip=200
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
host mail-3 region=a zone=z3 late=yes
1s join mail-3 how=half-built for=45s
expect always reason NODE_OBSERVES mail-3 from=8s until=44s
expect always host mail-3 imap sick from=10s until=44s
expect never clients mail-3
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, drain_timeout: 5s}]
dns: {zone: cluster.test, ttl: 2s}
