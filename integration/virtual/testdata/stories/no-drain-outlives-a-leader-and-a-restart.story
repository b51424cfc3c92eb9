# Three hosts with members are changed while they serve. The first command restarts its daemon, and the leader dies
# during the second one.
cluster imap seed=1 round-trip=200 latency=5ms
host mail-1 region=a zone=a1 member=m1
host mail-2 region=a zone=a1 member=m2
host mail-3 region=a zone=a1 member=m3
1s maintain mail-1 mail-2 mail-3 max=1 deadline=30s bake=5s takes=10s how=with-undo
8s crash mail-1 service=imap
25s kill-member leader for=10s
expect event maintenance.done
expect never event maintenance.undo
expect never event assignment.drain
expect never cut
-- t1 --
name: t1
pools: [{name: mail, services: [imap], all: true}]
services: [{name: imap, floor: 1, drain_timeout: 5s}]
dns: {zone: cluster.test, ttl: 2s}
