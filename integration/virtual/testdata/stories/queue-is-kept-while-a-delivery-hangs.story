# The daemon hangs before it has read a receiver's answer. No deadline lets the agent stop it then.
cluster smtp-inbound seed=1
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
host mail-3 region=a zone=a3
1s defer-mail mail-1 for=30s
31750ms hang mail-1 for=60s service=smtp-inbound
32s maintain mail-1 max=1 bake=2s deadline=20s takes=3s how=restart queue=keep
expect never event maintenance.granted until=90s
expect event maintenance.stopped
-- t1 --
{name: t1, pools: [{name: all, services: [smtp-inbound], all: true}], policy: {max_moving: 100%}, dns: {zone: cluster.test, ttl: 2s}}
