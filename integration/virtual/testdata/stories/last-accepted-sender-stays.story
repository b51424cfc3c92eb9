# Receivers refuse mail-1. Neither a drain nor a smaller pool gives up mail-2, which they accept.
cluster smtp-outbound seed=1
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
1s fail-sender mail-1 for=2m how=ptr
20s drain mail-2 for=20s
50s apply t2
expect event node.drain mail-2
expect never event assignment.drain mail-2
expect event assignment.drain mail-1 from=50s until=70s
-- t1 --
name: t1
pools: [{name: out, services: [smtp-outbound], count: 2}]
services: [{name: smtp-outbound, floor: 1, domains: [example.org]}]
dns: {zone: cluster.test, ttl: 2s}
-- t2 --
name: t2
pools: [{name: out, services: [smtp-outbound], count: 1}]
services: [{name: smtp-outbound, floor: 1, domains: [example.org]}]
dns: {zone: cluster.test, ttl: 2s}
