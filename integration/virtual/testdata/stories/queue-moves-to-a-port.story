# With schema 2, a queue moves to the target's SMTP port. There are no receipts, so the operator reads the log.
cluster smtp-inbound seed=1 schema=2
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
host mail-3 region=a zone=a3
1s move-queue mail-1 after=3s
10s kill-agent mail-1 for=5s
expect mail mail-1 held from=11s until=15s
expect never mail mail-1 queued from=62s
expect event queue.move_failed mail-1
-- t1 --
{name: t1, pools: [{name: all, services: [smtp-inbound], all: true}], dns: {zone: cluster.test, ttl: 2s}}
