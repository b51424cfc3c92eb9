# The operator keeps asking to remove a node that is up. That is refused until its deferred mail has left.
cluster smtp-inbound seed=1
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1
1s defer-mail mail-1 for=60s
20s remove mail-1 how=while-up
expect refused RemoveNode HOST_NOT_EMPTY
expect mail mail-1 queued from=50s
expect never event node.removed until=60s
expect event node.removed mail-1
-- t1 --
{name: t1, pools: [{name: all, services: [smtp-inbound], all: true}], dns: {zone: cluster.test, ttl: 2s}}
