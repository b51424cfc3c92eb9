# A day of a pool that follows its sessions. Five minutes stand for one hour, but faults and Roster's waits take
# their real time. A host can carry 100 sessions.
cluster imap seed=1 round-trip=200 sessions=230
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
host mail-3 region=a zone=z3
host mail-4 region=a zone=z4
host mail-5 region=a zone=z5
host mail-6 region=a zone=z6
host mail-7 region=a zone=z7
host mail-8 region=a zone=z8
# The load rises from 6:00, falls at noon, and falls again from 17:00.
30m sessions total=470 for=15m
60m sessions total=410 for=5m
65m sessions total=470 for=5m
85m sessions total=230 for=25m
115m wait for=5m
# A daemon crashes at 3:00, a host loses its power at 10:00, and one loses its store at 15:00.
15m crash mail-1 service=imap
50m power-off mail-2 for=7m
75m lose-store mail-3 for=2m
# Three hosts get a new kernel at 20:00.
100m maintain mail-1 mail-2 mail-3 how=reboot max=1 bake=30s deadline=2m takes=20s
expect size all 3
expect size all 6
expect command mail-3
-- t1 --
name: t1
pools: [{name: all, services: [imap], scale: {metric: sessions, target: 80, min: 3, max: 8}}]
services: [{name: imap, drain_timeout: 1m, drain_idle: 30s, rebalance_sessions: true}]
dns: {zone: cluster.test, ttl: 2s}
