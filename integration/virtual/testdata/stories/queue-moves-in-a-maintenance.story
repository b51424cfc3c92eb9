# Deferred mail keeps a maintenance from its first node, until the queue moves to the node that it takes next.
cluster smtp-inbound seed=1
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
host mail-3 region=a zone=a3
1s move-queue mail-1 after=10s
2s maintain mail-1 mail-2 max=1 bake=2s deadline=40s takes=3s how=reboot
expect reason QUEUE_MAY_MOVE mail-1
expect never command until=14s
expect event queue.moved mail-1
expect event maintenance.done
-- t1 --
{name: t1, pools: [{name: all, services: [smtp-inbound], all: true}], policy: {max_moving: 100%}, dns: {zone: cluster.test, ttl: 2s}}
