# The only node dies, and the first spare starts and never answers. All clients fail, so the second
# spare starts beside it.
cluster imap seed=1 round-trip=200
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
host mail-3 region=a zone=z3
1s break-starts mail-2 service=imap how=mute for=85s
2s power-off mail-1 for=84s
expect host mail-2 imap never-worked
expect always host mail-3 imap works from=50s until=86s
-- t1 --
name: t1
pools: [{name: read, services: [imap], count: 1}]
policy: {return_after: 5s}
dns: {zone: cluster.test, ttl: 2s}
