# The first spare has never reached its store. The service ends on the second one.
cluster imap seed=1
host mail-1 region=a zone=a1 store=a
host mail-2 region=a zone=a1 store=a
host mail-3 region=a zone=a1 store=a
1s lose-store mail-2 for=3m
5s power-off mail-1 for=170s
expect always clients mail-3 imap dns from=100s until=170s
expect never clients mail-2 imap dns from=100s until=170s
-- t1 --
name: t1
pools: [{name: read, services: [imap], count: 1}]
policy: {replace_after: 30s}
dns: {zone: cluster.test, ttl: 2s}
