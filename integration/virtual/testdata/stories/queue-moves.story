# A queue moves at the first try. Another move is cancelled halfway.
cluster smtp-inbound seed=2
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
host mail-3 region=a zone=a3
1s move-queue mail-1 after=3s
30s move-queue mail-2 after=5s how=cancel
31s drain mail-2 for=15s
expect event queue.moved mail-1 until=30s
expect mail mail-2 held
expect event queue.move_cancelled mail-2
expect never event queue.move_failed
-- t1 --
{name: t1, pools: [{name: all, services: [smtp-inbound], all: true}], dns: {zone: cluster.test, ttl: 2s}}
