# A silent verifier holds a canary until the operator forgets it.
cluster imap smtp-inbound seed=1 outside=yes
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1
1s apply t2
40s stop-verifier how=forget for=10m
41s canary t3
expect reason VERIFY_AWAITED
expect reason VERIFIER_SILENT
expect always working imap 2 from=2m until=5m
expect never event canary.passed until=5m
expect event canary.passed until=6m
-- t1 --
name: t1
pools: [{name: mail, services: [imap, smtp-inbound], all: true}]
services: [{name: imap, drain_timeout: 5s}, {name: smtp-inbound, drain_timeout: 5s}]
-- t2 --
name: t2
pools: [{name: mail, services: [imap, smtp-inbound], count: 1}]
services: [{name: imap, drain_timeout: 5s}, {name: smtp-inbound, drain_timeout: 5s}]
-- t3 --
name: t3
pools: [{name: mail, services: [imap, smtp-inbound], count: 3}]
services: [{name: imap, drain_timeout: 5s}, {name: smtp-inbound, drain_timeout: 5s}]
policy: {rollout: {canary: 1, bake: 5s}}
