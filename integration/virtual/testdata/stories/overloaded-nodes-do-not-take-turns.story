# The only node is overloaded, and so is its stand-in once it has all clients. After a few turns, both stay open.
cluster imap load=90 patient=yes round-trip=200 seed=1
host mail-1 region=a zone=z1 store=a
host mail-2 region=a zone=z2 store=a
1s load for=110s total=270
expect always working imap 2 from=60s until=90s
-- t1 --
{name: t1, pools: [{name: read, services: [imap], count: 1}], dns: {zone: cluster.test, ttl: 2s}}
