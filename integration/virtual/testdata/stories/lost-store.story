# One node loses its store, and gets no clients. Then all lose it, and status says so.
cluster imap seed=1 round-trip=200
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
1s lose-store mail-1 for=1m5s
20s lose-store mail-2 for=45s
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
dns: {zone: cluster.test, ttl: 2s}
