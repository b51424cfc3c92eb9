# Each node gets its slot back from the spare, and serves before the next one begins. That needs no approval.
cluster imap seed=1
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1
host mail-4 region=a zone=a1
1s maintain mail-1 mail-2 mail-3 mail-4 max=1 bake=10s deadline=30s takes=3s
4m cordon mail-4 for=1s
expect event maintenance.done until=4m
expect always host mail-1 imap works from=3m until=4m
expect always host mail-2 imap works from=3m until=4m
expect always working imap 2 from=3m until=4m
expect never failures
-- t1 --
{name: t1, pools: [{name: mail, services: [imap], count: 2}], services: [{name: imap, drain_timeout: 5s}], policy: {repair: approve, rebalance: approve}}
