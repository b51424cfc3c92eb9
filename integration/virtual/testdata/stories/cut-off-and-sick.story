# A host loses the network to members and store, and clients still reach it.
cluster imap seed=1 round-trip=200
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
host mail-3 region=b zone=b1
1s cut-host mail-3 for=120s
1s lose-store mail-3 for=120s
expect always reason NODE_DOWN mail-3 from=20s until=118s
expect always working imap 2 from=5s until=118s
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, floor: 1, drain_timeout: 5s}]
dns: {zone: cluster.test, ttl: 2s}
