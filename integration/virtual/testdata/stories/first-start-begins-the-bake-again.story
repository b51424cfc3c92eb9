# A host loses its power as it gets a new service. It returns during the bake of the next topology, whose canary only
# gives a service up. The new service then serves for a whole bake.
cluster imap webdav seed=1 round-trip=200 patient=yes
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
host mail-3 region=a zone=a3
host mail-4 region=a zone=a4
1s power-off mail-4 for=60s
1s apply t2
20s canary t3
20s wait for=2m
expect event service.ready mail-4 webdav from=60s until=70s
expect never event canary.passed until=2m
expect event canary.passed from=2m
-- t1 --
name: t1
pools: [{name: mail, services: [imap], count: 3, where: {zone: [a1, a2, a3]}}]
services: [{name: imap, drain_timeout: 5s}]
-- t2 --
name: t2
pools:
  - {name: mail, services: [imap], count: 3, where: {zone: [a1, a2, a3]}}
  - {name: web, services: [webdav], count: 1, where: {zone: a4}}
services: [{name: imap, drain_timeout: 5s}]
-- t3 --
name: t3
pools:
  - {name: mail, services: [imap], count: 2, where: {zone: [a1, a2, a3]}}
  - {name: web, services: [webdav], count: 1, where: {zone: a4}}
services: [{name: imap, drain_timeout: 5s}]
policy: {rollout: {canary: 1, bake: 60s}}
