# A host loses its power as its command ends. It is not back, and the next node is not taken.
cluster imap seed=1 round-trip=200
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
host mail-3 region=a zone=z3
1s maintain mail-1 mail-2 max=1 bake=2s deadline=30s takes=3s
2s fail-work how=power-off for=2m
expect command mail-1
expect reason NODE_NOT_BACK mail-1
expect never event maintenance.node_done
expect never event node.drain mail-2
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, drain_timeout: 5s}]
dns: {zone: cluster.test, ttl: 2s}
