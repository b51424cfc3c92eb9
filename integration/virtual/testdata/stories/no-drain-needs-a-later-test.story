# The verifier passes during a long command, and the node breaks just before its end. Those rounds prove nothing.
cluster imap seed=1 outside=yes
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1
60s maintain mail-1 mail-2 max=1 deadline=30s bake=0s takes=60s how=no-drain
119s fail-unseen mail-1 for=90s
expect always reason NODE_UNPROVEN mail-1 from=65s until=118s
expect event maintenance.stopped mail-1
expect never event maintenance.node_done
expect never command mail-2
-- t1 --
name: t1
pools: [{name: mail, services: [imap], all: true}]
services: [{name: imap, floor: 1, drain_timeout: 5s}]
dns: {zone: cluster.test, ttl: 2s}
