# The load doubles, and the checks of all three nodes fail under it. They still serve what they can.
cluster imap seed=1 round-trip=200 load=240
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
host mail-3 region=a zone=z3
1s load total=480 for=80s
expect reason SERVICE_CHECK_FAILS until=20s
expect never working imap 0
expect always working imap 3 from=15s until=80s
expect always clients * imap dns
expect always clients * imap gate
expect always clients * imap haproxy
expect never ended
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
dns: {zone: cluster.test, ttl: 2s}
