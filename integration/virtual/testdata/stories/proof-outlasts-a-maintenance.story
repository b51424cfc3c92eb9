# The work is tried on the spare first, and breaks it unseen. The next maintenance starts that spare. It gets no
# clients, and the work does not reach the next node, although the floor would allow that.
cluster imap seed=1 outside=yes
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1
60s fail-unseen mail-3 how=by-work for=6m
61s maintain mail-3 max=1 bake=2s deadline=30s takes=3s
100s maintain mail-1 mail-2 max=1 bake=2s deadline=3m takes=3s
expect event maintenance.node_done mail-3 until=100s
expect reason NODE_FAILS_TEST mail-3
expect reason PROOF_FAILED
expect never command mail-1 until=6m
expect never clients mail-3 imap haproxy until=6m
expect never clients mail-3 imap nginx until=6m
expect never clients mail-3 imap dns until=6m
-- t1 --
name: t1
pools: [{name: mail, services: [imap], count: 2}]
services: [{name: imap, floor: 1, drain_timeout: 5s}]
dns: {zone: cluster.test, ttl: 2s}
