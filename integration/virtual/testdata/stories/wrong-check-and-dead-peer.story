# The check of one node is wrong, and then its only peer loses power. The sick node cannot reach that peer, so it gets
# all clients again.
cluster imap patient=yes round-trip=200 seed=1
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
6s fail-check mail-1 for=80s
12s power-off mail-2 for=50s
expect always clients mail-1 imap dns from=25s until=55s
expect never clients mail-2 imap dns from=25s until=55s
expect reason PORTS_UNREACHED
-- t1 --
{name: t1, pools: [{name: all, services: [imap], all: true}], dns: {zone: cluster.test, ttl: 2s}}
