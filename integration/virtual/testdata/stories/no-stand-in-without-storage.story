# No agent says where its mailboxes are. So a second node neither joins the pool, nor stands in.
cluster imap seed=1 mailboxes=unnamed
host mail-1 region=a zone=a1 store=a
host mail-2 region=a zone=a2 store=a late=yes
1s join mail-2
10s power-off mail-1 for=30s
expect event node.down mail-1
expect never host mail-2 imap works
-- t1 --
{name: t1, pools: [{name: all, services: [imap], all: true}]}
