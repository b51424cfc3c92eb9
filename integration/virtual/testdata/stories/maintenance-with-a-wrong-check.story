# The check has never passed on any node of store a, although users can work. That closes no node,
# moves nothing to the two spares, and holds no maintenance.
cluster imap seed=1 idle-check=yes
host mail-1 region=a zone=a1 store=a late=yes
host mail-2 region=a zone=a1 store=a late=yes
host mail-3 region=a zone=a1 store=a late=yes
host mail-4 region=a zone=a1 store=a late=yes
host mail-5 region=a zone=a1 store=b
0s fail-check mail-1 mail-2 mail-3 mail-4 for=6m
3s join mail-1 mail-2 mail-3 mail-4
1s apply t2
2m maintain mail-1 mail-2 mail-3 mail-4 max=1 bake=3s deadline=30s takes=3s
expect reason OBSERVATION_UNKNOWN mail-1
expect always working imap 3 from=20s until=2m
expect never event assignment.start from=20s until=119s
expect never event assignment.stand_in until=119s
expect never failures from=20s
expect never event maintenance.stopped
expect event maintenance.done until=350s
-- t1 --
name: t1
pools:
  - {name: a, services: [imap], where: {store: a}, all: true}
  - {name: b, services: [imap], where: {store: b}, all: true}
-- t2 --
name: t2
pools:
  - {name: a, services: [imap], where: {store: a}, count: 2}
  - {name: b, services: [imap], where: {store: b}, all: true}
services: [{name: imap, floor: 3, drain_timeout: 5s}]
policy: {replace_after: 30s}
