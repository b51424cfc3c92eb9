# A spare loses its store. No client fails, so the state stays OK, and nothing moves.
cluster imap seed=1
host mail-1 region=a zone=a1 store=a
host mail-2 region=a zone=a1 store=a
host mail-3 region=a zone=a1 store=a
5s lose-store mail-2 for=6m
expect always status ok from=5s until=6m
expect never clients mail-2 imap dns
-- t1 --
name: t1
pools: [{name: read, services: [imap], count: 1}]
dns: {zone: cluster.test, ttl: 2s}
