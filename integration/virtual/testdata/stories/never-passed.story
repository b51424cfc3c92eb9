# A new host cannot reach its store. It gets no clients beside three that work.
cluster imap seed=1 round-trip=200
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
host mail-3 region=b zone=b1
host mail-4 region=b zone=b2 late=yes
1s lose-store mail-4 for=120s
2s join mail-4
expect event assignment.start mail-4 imap
expect reason SERVICE_CHECK_FAILS mail-4
expect always working imap 3 until=120s
expect never clients mail-4 imap dns until=120s
expect clients mail-4 imap dns from=121s
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, floor: 1, drain_timeout: 5s}]
dns: {zone: cluster.test, ttl: 2s}
