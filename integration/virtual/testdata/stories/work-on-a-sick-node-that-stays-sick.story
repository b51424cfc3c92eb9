# mail-1 is sick before the work, and a spare has its slot. It gets that back, and is not done while it stays sick.
cluster imap seed=1
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1
host mail-4 region=a zone=a1
1s lose-store mail-1 for=3m
15s maintain mail-1 max=1 bake=10s deadline=1m takes=5s
expect always reason MAINTENANCE_STOPPED from=1m until=3m
expect command mail-1 until=1m
expect never event maintenance.node_done until=3m
expect never failures from=5s
-- t1 --
{name: t1, pools: [{name: all, services: [imap], count: 2}], services: [{name: imap, drain_timeout: 5s}]}
