# One node sends push while a stand-in runs beside a sick node or one that has returned.
cluster imap push seed=1 round-trip=100
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
host mail-3 region=a zone=z3
2s lose-store mail-1 for=80s
70s kill-member leader for=15s
120s power-off mail-1 for=40s
200s maintain mail-1 mail-2 mail-3 bake=2s deadline=30s how=reboot max=1 takes=5s
190s restore after=100s
expect event assignment.stand_in * push until=82s
expect always working push 1 from=75s until=82s
expect always working push 1 from=88s until=118s
expect event assignment.stand_in * push from=120s until=140s
expect always working push 1 from=168s until=198s
-- t1 --
name: t1
pools:
  - {name: all, services: [imap], all: true}
  - {name: push, services: [push], count: 1, shared: true}
services: [{name: imap, drain_timeout: 5s}, {name: push, drain_timeout: 5s}]
policy: {return_after: 20s}
dns: {zone: cluster.test, ttl: 2s}
