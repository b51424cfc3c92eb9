# mail-1 fails after its bake, while mail-2 drains. No further work may begin until it is ready.
cluster imap seed=1 round-trip=100
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1
host mail-4 region=a zone=a1
1s maintain mail-1 mail-2 mail-3 how=command max=1 bake=2s deadline=40s takes=20s
50s lose-store mail-1 for=1m30s
expect event maintenance.node_done mail-1 until=50s
expect always reason DONE_NODE_NOT_READY mail-1 from=62s until=135s
expect never command from=50s until=140s
expect command mail-2 from=140s
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, floor: 1, drain_timeout: 5s}]
policy: {return_after: 5s, drain_delay: 6s}
dns: {zone: cluster.test, ttl: 2s}
