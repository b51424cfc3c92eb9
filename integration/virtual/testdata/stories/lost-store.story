# One node loses its store, and gets no clients. Then all lose it, and status says so.
cluster imap seed=1 round-trip=200
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
1s lose-store mail-1 for=1m5s
20s lose-store mail-2 for=45s
expect never clients mail-1 from=10s until=19s
expect always working imap 0 from=23s until=63s
expect always status floor-broken from=28s until=63s
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
dns: {zone: cluster.test, ttl: 2s}
