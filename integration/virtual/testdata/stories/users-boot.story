# A fenced host boots. It reaches no member, and then only one that has missed the fence.
cluster imap seed=1 users=fence
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1
host mail-4 region=a zone=a1
1s cut-member m3 for=90s
10s power-off mail-1 for=30s
10s cut-link mail-1 member=m1 for=80s
10s cut-link mail-1 member=m2 for=80s
10s cut-link mail-1 member=m3 for=50s
expect event fence.done mail-1 until=40s
expect always host mail-1 imap dead from=52s until=88s
expect never users mail-1 from=15s until=89s
expect never clients mail-1 from=35s until=89s
-- t1 --
{name: t1, pools: [{name: all, services: [imap], all: true, users: by-name}], services: [{name: imap, floor: 1, drain_timeout: 10s}], policy: {return_after: 5s}}
