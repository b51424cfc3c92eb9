# Only the last host breaks. The maintenance is not done, although no further node waits.
cluster imap seed=1 users=fence outside=yes
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1
60s fail-unseen mail-2 how=by-work for=5m
61s maintain mail-1 mail-2 max=1 bake=1s deadline=60s takes=3s
expect event maintenance.node_done mail-1
expect reason MAINTENANCE_STOPPED until=5m
expect never event maintenance.done until=6m
-- t1 --
{name: t1, pools: [{name: mail, services: [imap], all: true, users: by-name}], services: [{name: imap, floor: 1, drain_timeout: 10s}], policy: {return_after: 5s}}
