# mail-1 is sick before the work, and gets no service after it. It is done only when it is cordoned.
cluster imap seed=1
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1
host mail-4 region=a zone=a1
1s lose-store mail-1 for=3m
15s maintain mail-1 max=1 bake=10s deadline=1m takes=5s
2m cordon mail-1 for=30s
expect always reason CHECK_NOT_REPEATED mail-1 from=1m until=119s
expect command mail-1 until=1m
expect never event maintenance.node_done until=2m
expect event maintenance.done
-- t1 --
{name: t1, pools: [{name: all, services: [imap], count: 2}], services: [{name: imap, drain_timeout: 5s}]}
