# A task without a port keeps its floor through a maintenance, a lost member and a lost host.
cluster imap housekeeping seed=1 round-trip=100
host mail-1 region=a zone=z1 member=m1
host mail-2 region=a zone=z2
host mail-3 region=a zone=z3
host mail-4 region=a zone=z3
2s maintain mail-1 mail-2 mail-3 mail-4 bake=2s deadline=30s how=reboot max=1 takes=5s
20s kill-member m2 for=15s
160s power-off mail-1 for=40s
210s power-off mail-2 for=40s
expect event maintenance.done
expect never working housekeeping 0 until=159s
expect always working housekeeping 1 from=175s until=198s
expect always working housekeeping 1 from=228s until=248s
-- t1 --
name: t1
pools:
  - {name: all, services: [imap], all: true}
  - {name: chores, services: [housekeeping], count: 1, shared: true}
services: [{name: imap, drain_timeout: 5s}, {name: housekeeping, drain_timeout: 5s}]
dns: {zone: cluster.test, ttl: 2s}
