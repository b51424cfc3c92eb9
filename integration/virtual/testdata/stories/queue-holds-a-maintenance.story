# By default, deferred mail stops the maintenance 10 s after the deadline.
cluster smtp-inbound seed=1
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
host mail-3 region=a zone=a3
1s defer-mail mail-1 for=90s
20s maintain mail-1 max=1 bake=2s deadline=40s takes=3s how=reboot queue=wait
expect event maintenance.stopped mail-1 from=69s until=75s
expect never command until=90s
expect never event queue.move
-- t1 --
{name: t1, pools: [{name: all, services: [smtp-inbound], all: true}], policy: {max_moving: 100%}, dns: {zone: cluster.test, ttl: 2s}}
