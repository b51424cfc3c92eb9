# An operator moves a queue that a maintenance keeps. The daemon starts again for that.
cluster smtp-inbound seed=1
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
host mail-3 region=a zone=a3
1s move-queue mail-1 after=25s
2s maintain mail-1 max=1 bake=2s deadline=40s takes=60s how=command queue=keep
expect command mail-1 until=25s
expect event queue.moved mail-1 until=60s
expect event maintenance.done
-- t1 --
{name: t1, pools: [{name: all, services: [smtp-inbound], all: true}], policy: {max_moving: 100%}, dns: {zone: cluster.test, ttl: 2s}}
