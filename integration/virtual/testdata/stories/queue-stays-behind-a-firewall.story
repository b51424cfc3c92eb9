# A firewall lets only SMTP through. Nobody would compare the messages at that port, so the move fails.
cluster smtp-inbound seed=1
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
host mail-3 region=a zone=a3
1s move-queue mail-1 after=3s how=firewall
expect mail mail-1 queued
expect event queue.move_failed mail-1
expect never event queue.moved
-- t1 --
{name: t1, pools: [{name: all, services: [smtp-inbound], all: true}], dns: {zone: cluster.test, ttl: 2s}}
