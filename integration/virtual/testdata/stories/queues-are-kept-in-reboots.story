# All hosts reboot while receivers defer their mail. It is delivered afterwards.
cluster smtp-inbound seed=1
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
host mail-3 region=a zone=a3
1s defer-mail mail-1 mail-2 mail-3 for=150s
20s maintain mail-1 mail-2 mail-3 max=1 bake=2s deadline=40s takes=5s how=reboot queue=keep
expect reason QUEUE_KEPT mail-1
expect always mail mail-1 queued from=20s until=145s
expect event maintenance.done until=145s
expect never event queue.move
expect never reason MAIL_STRANDED
-- t1 --
{name: t1, pools: [{name: all, services: [smtp-inbound], all: true}], policy: {max_moving: 100%}, dns: {zone: cluster.test, ttl: 2s}}
