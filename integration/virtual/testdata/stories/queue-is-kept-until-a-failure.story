# A command that fails leaves the node drained, but it delivers its mail again.
cluster smtp-inbound seed=1
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
host mail-3 region=a zone=a3
1s defer-mail mail-1 for=60s
20s maintain mail-1 max=1 bake=2s deadline=40s takes=20s how=command queue=keep
21s fail-work how=exit for=80s
expect command mail-1 until=40s
expect mail mail-1 queued from=55s
expect never mail mail-1 queued from=70s
-- t1 --
{name: t1, pools: [{name: all, services: [smtp-inbound], all: true}], policy: {max_moving: 100%}, dns: {zone: cluster.test, ttl: 2s}}
