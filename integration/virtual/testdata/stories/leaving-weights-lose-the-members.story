# A maintenance lowers the weights of the nodes that wait for their turn. The members then lose their majority.
cluster imap seed=1 round-trip=200 sessions=40
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
host mail-3 region=a zone=z3
host mail-4 region=a zone=z4
40s maintain mail-1 mail-2 bake=1s deadline=10m how=command max=1 takes=3m
70s kill-member m1 m2 for=90s
expect always avoided mail-2 nginx from=55s until=70s
expect always avoided mail-2 haproxy from=55s until=70s
expect always avoided mail-2 agent from=55s until=70s
expect never avoided from=110s until=160s
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, drain_timeout: 10s}]
dns: {zone: cluster.test, ttl: 2s}
