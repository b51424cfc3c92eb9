# All nodes refuse one of two balancers. Status says that it takes no clients, and nothing moves.
cluster imap smtp-inbound seed=1 outside=yes
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1
1s ban-balancer mail-1 mail-2 mail-3 for=1m
expect always reason BALANCER_CANNOT_USE from=20s until=1m
expect always reason BALANCER_HAS_NO_NODE from=20s until=1m
expect always status degraded from=20s until=58s
expect incident * BALANCER_HAS_NO_NODE EFFECT_SERVED
expect always working imap 3
expect status ok from=1m
-- t1 --
name: t1
pools: [{name: mail, services: [imap, smtp-inbound], all: true}]
services: [{name: imap, drain_timeout: 5s}, {name: smtp-inbound, drain_timeout: 5s}]
