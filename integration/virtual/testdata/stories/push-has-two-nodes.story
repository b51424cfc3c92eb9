# One node of a pool of two sends push, through faults, a maintenance and a restore.
cluster imap push seed=1 round-trip=100
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
host mail-3 region=a zone=z3
2s lose-store mail-1 for=80s
70s kill-member leader for=15s
120s power-off mail-1 for=40s
200s maintain mail-1 mail-2 mail-3 bake=2s deadline=30s how=reboot max=1 takes=5s
190s restore after=100s
expect always working push 1 from=12s until=82s
expect never working push 0 from=12s until=118s
expect always working push 1 from=88s until=118s
expect always working push 1 from=138s until=158s
expect event maintenance.node_done mail-2
expect always working push 1 from=300s
-- t1 --
name: t1
pools:
  - {name: all, services: [imap], all: true}
  - {name: push, services: [push], count: 2, shared: true}
services: [{name: imap, drain_timeout: 5s}, {name: push, drain_timeout: 5s}]
policy: {return_after: 20s}
dns: {zone: cluster.test, ttl: 2s}
