# There is no verifier. A peer is drained during a long command, and all its users go to the third node.
cluster imap seed=1 users=fence
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1
30s maintain mail-1 max=1 deadline=30s bake=2s takes=90s how=no-drain
40s drain mail-2 for=75s
expect always users mail-1 from=30s until=120s
expect never users mail-2 from=105s until=114s
expect event maintenance.done
-- t1 --
name: t1
pools: [{name: mail, services: [imap], all: true, users: by-name}]
services: [{name: imap, floor: 1, drain_timeout: 5s}]
dns: {zone: cluster.test, ttl: 2s}
