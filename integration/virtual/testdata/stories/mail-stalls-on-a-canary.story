# A canary delivers nothing. The rollout waits for the repair, and nothing is reverted.
cluster smtp-inbound seed=1
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1
1s defer-mail mail-2 mail-3 how=unreachable for=2m
5s canary t2
expect reason EVIDENCE_HOLDS
expect never event canary.passed until=2m
expect never event canary.failed
expect event canary.passed
-- t1 --
name: t1
pools: [{name: mx, services: [smtp-inbound], count: 1}]
services: [{name: smtp-inbound, drain_timeout: 5s}]
-- t2 --
name: t2
pools: [{name: mx, services: [smtp-inbound], count: 3}]
services: [{name: smtp-inbound, drain_timeout: 5s}]
policy: {rollout: {canary: 1, bake: 70s, on_fail: revert}}
