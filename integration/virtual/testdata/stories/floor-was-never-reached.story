# A floor of 2 was never reached, so none is in force. The only node is still not drained.
cluster imap seed=1 round-trip=200
host mail-1 region=a zone=z1
20s drain mail-1 for=45s
expect always reason FLOOR_NOT_REACHED from=5s
expect refused DrainNode NEEDS_ALLOW_STOP
expect always host mail-1 imap works
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, floor: 2, drain_timeout: 5s}]
dns: {zone: cluster.test, ttl: 2s}
