# Two spares have never served, and the first cannot reach its store. The failover must not try that one.
cluster imap seed=1 round-trip=200 idle-check=yes
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1
1s lose-store mail-2 for=60s
15s power-off mail-1 for=40s
expect never event * mail-2 imap until=55s
expect always host mail-3 imap works from=40s until=55s
-- t1 --
name: t1
pools: [{name: read, services: [imap], count: 1}]
services: [{name: imap, floor: 1, drain_timeout: 5s}]
policy: {return_after: 5s}
dns: {zone: cluster.test, ttl: 2s}
