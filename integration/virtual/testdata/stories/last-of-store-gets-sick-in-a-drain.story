# A floor holds a drain. Then the node's check fails, although its users can work, and it is their last node.
cluster imap seed=1
host mail-1 region=a zone=a1 store=a
5s drain mail-1 for=50s
10s fail-check mail-1 for=30s
expect reason FLOOR_BLOCKS_MOVE mail-1 until=12s
expect always reason LAST_NODE_OF_STORE mail-1 from=18s until=38s
expect always host mail-1 imap works
-- t1 --
{name: t1, pools: [{name: all, services: [imap], all: true}], services: [{name: imap, floor: 1}]}
