# A pool takes the working service of a half-built host that only observes. Its other service gets no clients.
cluster imap smtp-inbound seed=1 round-trip=200
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
host mail-3 region=a zone=z3 late=yes
20s join mail-3 how=half-built for=30s
expect always clients mail-3 smtp-inbound list from=32s until=48s
expect always host mail-3 imap sick from=28s until=48s
expect never clients mail-3 imap
-- t1 --
name: t1
pools: [{name: read, services: [imap], count: 2}, {name: mx, services: [smtp-inbound], all: true}]
services: [{name: imap, drain_timeout: 5s}, {name: smtp-inbound, drain_timeout: 5s}]
dns: {zone: cluster.test, ttl: 2s}
