# mail-1 returns from its work with an expired certificate. The work reaches no other node meanwhile.
cluster imap seed=1
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1
1s maintain mail-1 mail-2 max=1 bake=10s deadline=30s takes=30s
30s expire mail-1 for=90s
expect command mail-1 until=30s
expect never event maintenance.node_done until=120s
expect command mail-2 from=120s
-- t1 --
{name: t1, pools: [{name: all, services: [imap], all: true}], services: [{name: imap, drain_timeout: 5s}]}
