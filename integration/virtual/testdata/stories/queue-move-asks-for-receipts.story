# Three queues move to one target. Their agents are killed in turn, so that one is likely to miss the answer for a stored message.
cluster smtp-inbound seed=1
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
host mail-3 region=a zone=a3
host mail-4 region=a zone=a4
1s move-queue mail-3 after=3s
1.2s move-queue mail-2 after=3s
1.4s move-queue mail-1 after=3s
15s kill-agent mail-1
15.5s kill-agent mail-2
16s kill-agent mail-3
expect mail * held from=17s until=20s
expect event queue.moved mail-1
expect event queue.moved mail-2
expect event queue.moved mail-3
-- t1 --
{name: t1, pools: [{name: all, services: [smtp-inbound], all: true}], policy: {max_moving: 100%}, dns: {zone: cluster.test, ttl: 2s}}
