# The only node dies. The first spare lacks the store, and the second one needs 40 s to start.
cluster imap seed=1 round-trip=200 patient=yes
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
host mail-3 region=a zone=z3 start=40s
1s lose-store mail-2 for=100s
5s power-off mail-1 for=96s
expect host mail-2 imap sick
expect always host mail-3 imap works from=80s until=100s
-- t1 --
name: t1
pools: [{name: read, services: [imap], count: 1}]
policy: {return_after: 5s}
dns: {zone: cluster.test, ttl: 2s}
