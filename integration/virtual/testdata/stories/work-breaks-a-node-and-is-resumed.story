# mail-1 gets its service back, fails its bake, and is replaced. The operator resumes without a repair.
# It gets its slot back from the spare and fails again, so the work does not reach mail-2.
cluster imap seed=1
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1
host mail-4 region=a zone=a1
0s cordon mail-3 mail-4 for=80s
1s maintain mail-1 mail-2 max=1 bake=10s deadline=3m takes=30s
30s lose-store mail-1 for=6m
150s resume
expect event maintenance.stopped mail-1 until=150s
expect command mail-1 from=150s
expect always reason MAINTENANCE_STOPPED from=210s until=390s
expect never event maintenance.node_done until=390s
expect never command mail-2 until=390s
-- t1 --
{name: t1, pools: [{name: all, services: [imap], count: 2}], services: [{name: imap, drain_timeout: 5s}]}
