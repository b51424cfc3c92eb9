# One of two nodes loses its store, and the other one cannot carry all clients. The spare starts after down_after.
cluster imap seed=1 round-trip=200 load=120
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
host mail-3 region=a zone=z3
1s lose-store mail-1 for=45s
expect event assignment.stand_in mail-3 imap until=20s
expect always host mail-1 imap refused from=5s until=45s
-- t1 --
name: t1
pools: [{name: read, services: [imap], count: 2}]
dns: {zone: cluster.test, ttl: 2s}
