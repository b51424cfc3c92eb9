# mail-1 fails after its bake, and becomes the only spare. After its repair, the drain of mail-3 tests it.
cluster imap seed=1
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1
1s maintain mail-1 mail-2 mail-3 max=1 bake=10s deadline=3m takes=30s
90s lose-store mail-1 for=5m
expect never command mail-3 until=390s
expect event assignment.start mail-1 from=390s
expect command mail-3 from=390s
-- t1 --
{name: t1, pools: [{name: all, services: [imap], count: 2}], services: [{name: imap, drain_timeout: 1s}], policy: {replace_after: 30s, drain_delay: 3s}}
