# Both services of a daemon lose their clients when it hangs, and when it loses its store.
cluster imap webdav combined=yes seed=1 round-trip=200 latency=5ms
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
host mail-3 region=b zone=b1
1s hang mail-1 service=imap for=30s
45s lose-store mail-2 for=25s
80s crash mail-3 service=webdav
expect never clients mail-1 from=22s until=30s
expect never clients mail-2 from=56s until=70s
expect event service.not_ready mail-3 imap from=80s
-- t1 --
name: t1
pools: [{name: all, services: [imap, webdav], all: true}]
services: [{name: imap, floor: 1, drain_timeout: 5s}]
dns: {zone: cluster.test, ttl: 2s}
