# After its work, the first host delivers nothing. The second one waits for the repair.
cluster smtp-inbound seed=1
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1
1s maintain mail-1 mail-2 how=command max=1 bake=60s deadline=40s takes=15s
15s defer-mail mail-1 how=unreachable for=3m
expect command mail-1 until=15s
expect never command mail-2 until=195s
expect reason EVIDENCE_HOLDS mail-1
expect command mail-2
-- t1 --
name: t1
pools: [{name: mx, services: [smtp-inbound], all: true}]
services: [{name: smtp-inbound, drain_timeout: 5s}]
