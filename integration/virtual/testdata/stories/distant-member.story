# A distant member is cut off from the others. Its agents move before their nodes are down.
cluster imap seed=1 round-trip=500
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
host mail-3 region=b zone=b1
host mail-4 region=b zone=b2
host mail-5 region=c zone=c1
host mail-6 region=c zone=c2
1s cut-member m2 for=20s
30s cut-member m3 for=20s
expect reason MEMBER_SILENT until=21s
expect reason MEMBER_SILENT from=30s until=50s
expect never event node.down
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
