# The caller dies during the undo. The resume repeats the undo, and not the work, so the maintenance stops.
cluster imap seed=1
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1
1s maintain mail-1 mail-2 mail-3 max=1 deadline=30s bake=2s takes=10s how=with-undo
5s fail-work for=1s
18s vanish for=30s
50s resume
100s wait
expect event maintenance.undo mail-1 from=50s
expect reason WORK_UNDONE mail-1
expect never command mail-2
-- t1 --
name: t1
pools: [{name: mail, services: [imap], all: true}]
services: [{name: imap, floor: 1, drain_timeout: 5s}]
dns: {zone: cluster.test, ttl: 2s}
