# Two of three daemons are dead. They get no clients, although fewer than half are ready.
cluster imap seed=1 round-trip=200
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
host mail-3 region=a zone=z3
1s break-starts mail-2 mail-3 service=imap how=crash-and-exit for=35s
expect always working imap 1 from=5s until=35s
expect never clients mail-2 from=10s until=35s
expect never clients mail-3 from=10s until=35s
expect never failures from=10s
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, drain_timeout: 5s}]
dns: {zone: cluster.test, ttl: 2s}
