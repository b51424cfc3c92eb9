# A restore on a clock that is ahead gives a high epoch, and the next one a lower one. The operator adopts the nodes.
cluster imap seed=1
host mail-1 region=a zone=a1
host mail-2 region=b zone=b1
host mail-3 region=c zone=c1
0s restore after=50s
1s restore after=10s
5s jump-clock m1 by=10m for=20s
30s drain mail-1 for=1m
expect always reason NODE_AHEAD mail-1 from=62s until=88s
expect event node.adopted mail-1 from=90s
expect always status ok from=110s
-- t1 --
{name: t1, pools: [{name: all, services: [imap], count: 2}], services: [{name: imap, drain_timeout: 5s}], dns: {zone: cluster.test, ttl: 2s}}
