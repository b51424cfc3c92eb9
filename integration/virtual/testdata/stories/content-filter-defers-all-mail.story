# A content filter is not a receiver. Its 451 is a fault of the node, also if there is no peer to compare with.
cluster smtp-inbound seed=1
host mail-2 region=a zone=a1
5s defer-mail mail-2 how=socket for=80s
expect always status degraded from=70s until=84s
expect always working smtp-inbound 1
-- t1 --
name: t1
pools: [{name: mx, services: [smtp-inbound], all: true}]
services: [{name: smtp-inbound, drain_timeout: 5s}]
