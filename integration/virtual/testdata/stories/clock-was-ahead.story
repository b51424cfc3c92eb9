# The leader's clock is ten minutes ahead for a while. The end of a stand-in is still proposed soon.
cluster imap webdav seed=1
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
host mail-3 region=a zone=z3
0s approve for=30s
1s power-off mail-1 for=40s
5s jump-clock leader by=10m for=25s
expect event assignment.stand_in mail-2 imap until=30s
expect event assignment.returned mail-2 imap from=41s until=80s
-- t1 --
name: t1
pools:
  - {name: read, services: [imap], count: 1, nodes: [mail-1]}
  - {name: rest, services: [webdav], all: true}
services: [{name: imap, drain_timeout: 5s}, {name: webdav, drain_timeout: 5s}]
policy: {return_after: 5s, repair: approve, rebalance: approve}
dns: {zone: cluster.test, ttl: 2s}
