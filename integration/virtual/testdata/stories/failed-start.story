# A pool gets two nodes whose daemons exit at once. No path sends clients there.
cluster imap seed=1 round-trip=200
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
host mail-3 region=a zone=z3
1s break-starts mail-2 mail-3 service=imap for=20s
2s apply t2
expect always host mail-2 imap never-worked from=8s until=20s
expect always host mail-3 imap never-worked from=8s until=20s
expect never failures
expect working imap 3 from=21s
-- t1 --
name: t1
pools: [{name: all, services: [imap], count: 1}]
services: [{name: imap, drain_timeout: 5s}]
dns: {zone: cluster.test, ttl: 2s}
-- t2 --
name: t2
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, drain_timeout: 5s}]
policy: {max_moving: 100%}
dns: {zone: cluster.test, ttl: 2s}
