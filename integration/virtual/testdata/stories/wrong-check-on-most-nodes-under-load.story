# The check is wrong on three of four nodes, and the fourth cannot carry all clients. So the three stay open.
cluster imap seed=1 round-trip=200 patient=yes load=280
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
host mail-3 region=a zone=a3
host mail-4 region=a zone=a4
2s fail-check mail-1 mail-2 mail-3 for=120s
expect always clients mail-1 imap dns from=20s until=100s
-- t1 --
{name: t1, pools: [{name: all, services: [imap], all: true}], dns: {zone: cluster.test, ttl: 2s}}
