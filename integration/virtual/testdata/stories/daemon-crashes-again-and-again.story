# A daemon crashes every 15 s, and starts each time. After the third crash its node gets no clients, until a retry.
cluster imap patient=yes round-trip=200 seed=1
host mail-1 region=a zone=z1 store=a
host mail-2 region=a zone=z2 store=a
host mail-3 region=a zone=z3 store=a
1s crash mail-1 service=imap
16s crash mail-1 service=imap
31s crash mail-1 service=imap
46s crash mail-1 service=imap
61s crash mail-1 service=imap
76s crash mail-1 service=imap
95s retry mail-1
expect never failures imap from=40s
expect never clients mail-1 imap dns from=40s until=94s
expect clients mail-1 imap dns from=96s until=105s
-- t1 --
{name: t1, pools: [{name: all, services: [imap], all: true}], dns: {zone: cluster.test, ttl: 2s}}
