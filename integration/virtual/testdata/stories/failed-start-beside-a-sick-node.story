# Starts that never worked do not count for the half, so a sick node stays closed.
cluster imap seed=1 round-trip=200
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
host mail-3 region=a zone=z3
host mail-4 region=a zone=z4
1s lose-store mail-2 for=1m25s
1s break-starts mail-3 mail-4 service=imap for=1m25s
5s apply t2
expect always host mail-3 imap never-worked from=27s until=85s
expect always host mail-4 imap never-worked from=27s until=85s
expect always host mail-2 imap refused from=10s until=85s
-- t1 --
name: t1
pools: [{name: all, services: [imap], count: 2}]
services: [{name: imap, drain_timeout: 5s}]
dns: {zone: cluster.test, ttl: 2s}
-- t2 --
name: t2
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, drain_timeout: 5s}]
policy: {max_moving: 100%}
dns: {zone: cluster.test, ttl: 2s}
