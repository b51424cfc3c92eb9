# Greylisting and a dead destination are not faults of a node. A socket that all nodes lack is one.
cluster smtp-inbound seed=1
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1
5s defer-mail mail-1 how=greylist for=70s
80s defer-mail mail-1 mail-2 mail-3 how=unreachable for=70s
160s defer-mail mail-1 mail-2 mail-3 how=socket for=70s
expect always status ok from=5s until=160s
expect always status degraded from=220s until=229s
expect always working smtp-inbound 3
-- t1 --
name: t1
pools: [{name: mx, services: [smtp-inbound], all: true}]
services: [{name: smtp-inbound, drain_timeout: 5s}]
