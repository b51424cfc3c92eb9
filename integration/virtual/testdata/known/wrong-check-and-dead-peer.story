# The check of one node is wrong, and then its only peer loses power. A silent node goes before a sick one, so DNS
# and the list name only the dead host. A static zone would name both.
breaks clients/beside-a-doubted-node
cluster imap patient=yes round-trip=200 seed=1
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
6s fail-check mail-1 for=80s
12s power-off mail-2 for=50s
expect never clients mail-1 imap dns from=25s until=55s
-- t1 --
{name: t1, pools: [{name: all, services: [imap], all: true}], dns: {zone: cluster.test, ttl: 2s}}
