# In the snapshot, mail-3 only stands in. Then the pool grows, and the restored one begins with all three nodes.
cluster imap seed=1
host mail-1 region=a store=a zone=a1
host mail-2 region=a store=a zone=a1
host mail-3 region=a store=a zone=a1
0s load for=20s total=90
1s power-off mail-1 for=20s
18s restore after=35s
22s load for=50s total=300
expect event assignment.stand_in mail-3 imap until=18s
expect event pool.grows from=22s until=53s
expect always size read 3 from=62s until=72s
expect always working imap 3 from=56s until=72s
-- t1 --
name: t1
pools: [{name: read, services: [imap], scale: {metric: logins, target: 100, min: 2, max: 3, shrink_after: 10s}}]
services: [{name: imap, floor: 2, drain_timeout: 5s}]
policy: {down_after: 10s, return_after: 5s}
