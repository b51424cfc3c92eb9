# An approved plan gains a move while a freeze holds it. Only the new move needs a second approval.
cluster imap seed=1 round-trip=200 schema=2
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
host mail-3 region=b zone=b1 late=yes
host mail-4 region=b zone=b2 late=yes
host mail-5 region=b zone=b3 late=yes
1s join mail-3 mail-4
10s approve for=1s
10.5s freeze mail-1 service=imap how=all for=30s
25s join mail-5
70s approve for=5s
expect event plan.approved until=20s
expect event assignment.start mail-4 imap from=39s until=55s
expect always reason MOVE_HELD mail-5 from=55s until=68s
expect never event plan.approved from=20s until=69s
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
policy: {repair: approve, rebalance: approve}
dns: {zone: cluster.test, ttl: 2s}
