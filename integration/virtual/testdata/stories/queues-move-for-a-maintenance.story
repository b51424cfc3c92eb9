# The maintenance moves each queue before the work, although every host has deferred mail.
cluster smtp-inbound seed=1
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
host mail-3 region=a zone=a3
1s defer-mail mail-1 mail-2 mail-3 for=200s
20s maintain mail-1 mail-2 mail-3 max=1 bake=2s deadline=90s takes=3s how=reboot queue=move
expect event queue.moved mail-1
expect event queue.moved mail-2
expect event queue.moved mail-3
expect event maintenance.done until=195s
-- t1 --
{name: t1, pools: [{name: all, services: [smtp-inbound], all: true}], policy: {max_moving: 100%}, dns: {zone: cluster.test, ttl: 2s}}
