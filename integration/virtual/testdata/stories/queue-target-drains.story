# The target drains while messages move to it, and is switched off as soon as Roster calls it empty.
cluster smtp-inbound seed=1
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
host mail-3 region=a zone=a3
1s move-queue mail-1 after=3s
15s switch-off mail-2 for=20s
expect mail mail-1 held until=20s
expect event node.drained mail-2
expect event node.down mail-2
expect mail mail-1 queued from=25s
-- t1 --
{name: t1, pools: [{name: all, services: [smtp-inbound], all: true}], policy: {max_moving: 100%}, dns: {zone: cluster.test, ttl: 2s}}
