# A pause holds a drain until its deadline has passed. Clients are still told before the port closes.
cluster imap seed=1 round-trip=200
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
1s maintain mail-1 how=command max=1 bake=1s deadline=20s takes=3s
1500ms pause for=25s
expect never event assignment.drain mail-1 until=25s
expect event maintenance.done
expect never failures
-- t1 --
name: t1
pools: [{name: all, services: [imap], count: 1}]
services: [{name: imap, drain_timeout: 5s}]
dns: {zone: cluster.test, ttl: 2s}
