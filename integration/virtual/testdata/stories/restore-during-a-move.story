# The first restore forgets a move whose messages are on their way. The second brings back a move that is done.
cluster smtp-inbound seed=1
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
host mail-3 region=a zone=a3
1s restore after=15s
2s move-queue mail-1 after=3s
60s move-queue mail-2 after=3s
68s restore after=25s
expect mail mail-1 held until=20s
expect never event queue.moved mail-1
expect event queue.moved mail-2 until=92s
expect event queue.moved mail-2 from=93s
-- t1 --
{name: t1, pools: [{name: all, services: [smtp-inbound], all: true}], policy: {max_moving: 100%}, dns: {zone: cluster.test, ttl: 2s}}
