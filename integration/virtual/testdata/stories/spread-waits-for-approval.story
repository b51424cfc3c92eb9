# A node joins in a third region. Its slot waits for the operator, and status says that the region has no node.
cluster imap seed=1 round-trip=200
host mail-1 region=a zone=a1
host mail-2 region=b zone=b1
host mail-3 region=a zone=a2
host mail-4 region=c zone=c1 late=yes
1s join mail-4
40s approve
expect always reason SPREAD_PLACE_EMPTY mail-4 from=10s until=39s
expect always host mail-4 imap closed from=10s until=39s
expect host mail-4 imap works from=40s
expect never working imap 2
expect never failures
-- t1 --
name: t1
pools: [{name: mail, services: [imap], count: 3, spread: [region]}]
services: [{name: imap, drain_timeout: 5s}]
policy: {rebalance: approve}
