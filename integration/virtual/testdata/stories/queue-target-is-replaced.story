# Sources are killed during their moves, and a new host takes the id of their target. It has no receipts, so they send nothing again.
cluster smtp-inbound seed=3
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
host mail-3 region=a zone=a3
host mail-4 region=a zone=a4
1s move-queue mail-3 after=3s
1.2s move-queue mail-2 after=3s
1.4s move-queue mail-1 after=3s
15s kill-agent mail-1 for=50s
15.5s kill-agent mail-2 for=50s
16s kill-agent mail-3 for=50s
25s remove mail-4 for=5s how=force
expect always mail * held from=18s until=60s
expect event node.registered mail-4 from=25s until=60s
expect reason QUEUE_STAYS from=60s
expect event queue.move_failed from=60s
-- t1 --
{name: t1, pools: [{name: all, services: [smtp-inbound], all: true}], policy: {max_moving: 100%}, dns: {zone: cluster.test, ttl: 2s}}
