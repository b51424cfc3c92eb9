# One of two nodes drains for a maintenance, and the other one dies. The healthy node is given back.
cluster imap seed=1 round-trip=200
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
1s maintain mail-1 max=1 bake=2s deadline=30s takes=3s
2s vanish for=40s
3s power-off mail-2 for=40s
expect event assignment.undrain mail-1 imap until=18s
expect always clients mail-1 imap list from=20s until=43s
expect never command until=43s
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, drain_timeout: 5s}]
dns: {zone: cluster.test, ttl: 2s}
