# An operator waits to switch the host off. Kept mail does not make it empty.
cluster smtp-inbound seed=1
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
host mail-3 region=a zone=a3
1s defer-mail mail-1 for=60s
20s maintain mail-1 max=1 bake=2s deadline=40s takes=5s how=command queue=keep
21s switch-off mail-1
expect event maintenance.done until=55s
expect never event node.drained mail-1 until=60s
expect event node.drained mail-1
-- t1 --
{name: t1, pools: [{name: all, services: [smtp-inbound], all: true}], policy: {max_moving: 100%}, dns: {zone: cluster.test, ttl: 2s}}
