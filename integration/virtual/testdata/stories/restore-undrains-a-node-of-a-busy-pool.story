# A restore undrains a node whose replacement serves too. The busy pool keeps both.
cluster imap seed=1 round-trip=100
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
host mail-3 region=a zone=a3
1s restore after=45s
5s drain mail-2 for=70s
20s load total=300 for=60s
expect reason NODE_DRAINING mail-2 from=40s until=46s
expect always working imap 3 from=15s until=80s
expect always clients mail-2 imap list from=57s until=80s
expect always size read 3 from=57s until=80s
-- t1 --
name: t1
pools: [{name: read, services: [imap], scale: {metric: logins, target: 100, min: 2, max: 3, shrink_after: 14s}}]
services: [{name: imap, drain_timeout: 5s}]
policy: {return_after: 5s, repair: approve, rebalance: approve, drain_delay: 25s}
dns: {zone: cluster.test, ttl: 2s}
