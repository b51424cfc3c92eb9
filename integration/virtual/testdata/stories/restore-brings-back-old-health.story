# In the snapshot, mail-1 is sick and mail-2 works. At the restore it is the other way round.
# The check of mail-5 has passed only on its peers, and still counts against it afterwards.
cluster imap seed=1
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1
host mail-4 region=a zone=a1
host mail-5 region=a zone=a1 late=yes
1s lose-store mail-1 for=30s
1s lose-store mail-5 for=2m
2s join mail-5
20s restore after=30s
35s lose-store mail-2 for=86s
expect reason SERVICE_CHECK_FAILS mail-1 until=20s
expect event node.confirmed mail-2 from=50s
expect always clients mail-1 imap dns from=75s until=2m
expect never clients mail-2 imap from=75s until=2m
expect never clients mail-5 imap from=75s until=2m
expect never cut mail-1 from=50s
expect clients mail-2 imap dns from=121s
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
dns: {zone: cluster.test, ttl: 2s}
