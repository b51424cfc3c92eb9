# A host is removed in the middle of its maintenance. It never serves again, so it has no bake.
cluster imap seed=1
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
host mail-3 region=a zone=a3
1s maintain mail-1 mail-2 bake=30s deadline=24s how=command max=1 takes=40s
20s remove mail-1 for=100s how=force
expect event node.removed mail-1
expect event maintenance.node_done mail-2
-- t1 --
{name: t1, pools: [{name: all, services: [imap], all: true}], services: [{name: imap, drain_timeout: 5s}]}
