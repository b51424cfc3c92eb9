# A half-built host that only observes counts for no floor, so the last node that works is not drained.
cluster imap seed=1 round-trip=200
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2 late=yes
1s join mail-2 how=half-built for=1m10s
20s drain mail-1 for=45s
expect always reason NODE_OBSERVES mail-2 from=10s until=65s
expect always reason FLOOR_BLOCKS_MOVE mail-1 from=26s until=62s
expect always host mail-1 imap works
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, drain_timeout: 5s}]
dns: {zone: cluster.test, ttl: 2s}
