# A half-built host joins after the snapshot. It gets no clients after the restore either.
cluster imap seed=1 round-trip=200
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
host mail-3 region=a zone=z3 late=yes
1s restore after=15s
5s join mail-3 how=half-built for=55s
expect event node.registered mail-3 from=16s
expect always reason NODE_OBSERVES mail-3 from=32s until=55s
expect never clients mail-3
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, drain_timeout: 5s}]
dns: {zone: cluster.test, ttl: 2s}
