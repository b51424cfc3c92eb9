# A spare takes the slot of a host that the work breaks. That host must serve again, so the verifier finds the fault.
cluster imap seed=1 outside=yes
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1
host mail-4 region=a zone=a1
20s fail-unseen mail-1 mail-2 mail-3 mail-4 how=by-work for=3m
21s maintain mail-1 mail-2 mail-3 mail-4 max=1 bake=1s deadline=30s takes=3s
expect reason MAINTENANCE_STOPPED until=2m
expect never event maintenance.node_done until=3m
expect never command mail-2 until=3m
-- t1 --
{name: t1, pools: [{name: mail, services: [imap], count: 2}], services: [{name: imap, drain_timeout: 5s}]}
