# The agent of a replacement restarts just after its service became ready. The old node still has the clients.
cluster imap seed=1 round-trip=200
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
6s drain mail-1 for=40s
11s restart-agent mail-2
expect reason BALANCERS_PENDING mail-2 from=11s
expect always clients mail-1 imap list until=14s
expect event node.drained mail-1
expect never failures
-- t1 --
name: t1
pools: [{name: read, services: [imap], count: 1}]
services: [{name: imap, floor: 1, drain_timeout: 5s}]
policy: {return_after: 5s, drain_delay: 8s}
dns: {zone: cluster.test, ttl: 2s}
