# Moves lose the target's agent, their own agent, the leader, and the target's host. No message is lost or doubled.
cluster smtp-inbound seed=1
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
host mail-3 region=a zone=a3
1s move-queue mail-1 after=3s
11s kill-agent mail-2 for=5s
22s kill-agent mail-1 for=5s
28s kill-member leader for=10s
50s move-queue mail-2 after=3s how=cancel
60s kill-host mail-3 for=15s
expect mail mail-1 held from=22s until=28s
expect event queue.moved mail-1 from=28s
expect event queue.move_cancelled mail-2
expect never event queue.move_failed mail-1
-- t1 --
{name: t1, pools: [{name: all, services: [smtp-inbound], all: true}], dns: {zone: cluster.test, ttl: 2s}}
