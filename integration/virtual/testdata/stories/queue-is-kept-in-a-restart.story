# The daemon stops with its mail. A spare takes its slot, so it starts again only to deliver.
cluster smtp-inbound seed=1
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
host mail-3 region=a zone=a3
1s defer-mail mail-1 for=80s
20s maintain mail-1 max=1 bake=2s deadline=40s takes=3s how=restart queue=keep
expect always mail mail-1 queued from=20s until=75s
expect event maintenance.done until=75s
expect never mail mail-1 queued from=85s
-- t1 --
{name: t1, pools: [{name: all, services: [smtp-inbound], count: 2}], policy: {max_moving: 100%}, dns: {zone: cluster.test, ttl: 2s}}
