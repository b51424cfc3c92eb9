# Two pools get no node, so a floor needs two stand-ins. Both may stand in for the same pool of one node.
cluster imap smtp-outbound seed=1
host mail-1 region=a zone=a1
host mail-2 region=b zone=b1
1s apply t2
expect always reason STAND_IN_SERVES mail-1 from=8s
expect always reason STAND_IN_SERVES mail-2 from=8s
expect always working smtp-outbound 2
-- t1 --
{name: t1, pools: [{name: all, services: [imap, smtp-outbound], all: true}], dns: {zone: cluster.test, ttl: 2s}}
-- t2 --
name: t2
pools:
  - {name: read, services: [imap], count: 2, priority: 1}
  - {name: relay-a, services: [smtp-outbound], count: 1, where: {region: a}}
  - {name: relay-b, services: [smtp-outbound], count: 1, where: {region: b}}
services: [{name: imap, drain_timeout: 5s}, {name: smtp-outbound, floor: 2, drain_timeout: 5s}]
dns: {zone: cluster.test, ttl: 2s}
