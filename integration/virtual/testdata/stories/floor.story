# A drain waits as long as the floor needs its node.
cluster imap seed=1 round-trip=200
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
host mail-3 region=b zone=b1
1s drain mail-1 mail-2 for=20s
expect event node.drained mail-1
expect always reason FLOOR_BLOCKS_MOVE mail-2 from=8s until=20s
expect always host mail-2 imap works
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, floor: 2, drain_timeout: 5s}]
dns: {zone: cluster.test, ttl: 2s}
