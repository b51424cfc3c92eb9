# The leader changes while a dead host is suspect. A member still has its session, but the host is not up.
cluster imap seed=2 round-trip=200
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
host mail-3 region=b zone=b1
host mail-4 region=b zone=b2
1s power-off mail-1 for=40s
6s kill-member leader for=2s
expect event node.down mail-1
expect never event node.up mail-1 from=2s until=40s
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
