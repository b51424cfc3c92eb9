# Nodes without their store or their guard hand their users over.
cluster imap seed=1 users=manual
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1
host mail-4 region=a zone=a1
1s lose-store mail-1 for=40s
50s break-guard mail-2 for=40s
100s hang-store mail-3 for=50s
expect never users mail-1 from=25s until=40s
expect never users mail-2 from=76s until=89s
expect event users.moved from=130s until=149s
expect never logins fail from=72s until=99s
-- t1 --
{name: t1, pools: [{name: all, services: [imap], all: true, users: by-name}], services: [{name: imap, floor: 1, drain_timeout: 10s}], policy: {return_after: 5s}}
