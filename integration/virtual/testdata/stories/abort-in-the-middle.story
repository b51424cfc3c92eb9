# A rollout is aborted after its first start. The old nodes serve again, and no client fails.
cluster imap seed=1
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
host mail-3 region=a zone=a1
host mail-4 region=a zone=a2
1s apply t2
5s pause how=abort for=10s
expect event assignment.start * imap until=5s
expect host mail-3 imap works
expect always host mail-1 imap works from=30s
expect always host mail-2 imap works from=30s
expect always working imap 2 from=50s
expect never failures
-- t1 --
name: t1
pools: [{name: read, services: [imap], count: 2, nodes: [mail-1, mail-2]}]
services: [{name: imap, floor: 2, drain_timeout: 5s}]
policy: {max_moving: 25%}
dns: {zone: cluster.test, ttl: 2s}
-- t2 --
name: t2
pools: [{name: read, services: [imap], count: 2, nodes: [mail-3, mail-4]}]
services: [{name: imap, floor: 2, drain_timeout: 5s}]
policy: {max_moving: 25%}
dns: {zone: cluster.test, ttl: 2s}
