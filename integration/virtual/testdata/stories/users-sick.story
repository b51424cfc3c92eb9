# Nodes without their store or their guard hand their users over.
cluster imap seed=1 users=manual
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1
host mail-4 region=a zone=a1
1s lose-store mail-1 for=40s
50s break-guard mail-2 for=40s
100s hang-store mail-3 for=50s
-- t1 --
{name: t1, pools: [{name: all, services: [imap], all: true, users: by-name}], services: [{name: imap, floor: 1, drain_timeout: 10s}], policy: {return_after: 5s}}
