# A host that shuts down gives its users up, and needs no fence. It gets its share back after its boot.
cluster imap seed=1 users=fence
host mail-1 region=a zone=a1 store=a
host mail-2 region=a zone=a2 store=a
host mail-3 region=a zone=a3 store=a
1s shut-down mail-3 for=40s
expect event node.down mail-3
expect never fence mail-3
expect never logins fail from=20s until=40s
expect users mail-3 from=50s
-- t1 --
{name: t1, pools: [{name: all, services: [imap], all: true, users: by-name}], policy: {return_after: 5s}}
