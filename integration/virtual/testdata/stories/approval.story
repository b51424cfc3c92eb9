# A new node gets its services only after the operator has approved that.
cluster imap seed=1 round-trip=200
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
host mail-3 region=b zone=b1 late=yes
35s join mail-3 for=10s
50s approve for=10s
expect always reason MOVE_HELD mail-3 from=42s until=49s
expect never event assignment.start mail-3 until=49s
expect clients mail-3 imap from=50s until=65s
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
policy: {repair: approve, rebalance: approve}
dns: {zone: cluster.test, ttl: 2s}
