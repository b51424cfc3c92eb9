# No verifier watches. The daemon of the only worked host does not start, so its bake fails. The spare keeps serving.
cluster imap seed=1
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1
1s maintain mail-1 max=1 bake=1s deadline=30s takes=20s
20s break-starts mail-1 service=imap how=exit for=3m
expect reason MAINTENANCE_STOPPED until=3m
expect never event maintenance.node_done until=3m
expect always working imap 2 from=30s until=3m
expect never failures
-- t1 --
{name: t1, pools: [{name: mail, services: [imap], count: 2}], services: [{name: imap, drain_timeout: 5s}]}
