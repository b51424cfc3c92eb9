# All checks fail, although users can work. Every path keeps all nodes.
cluster imap seed=1 round-trip=200
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
1s fail-check mail-1 mail-2 for=35s
expect always reason SERVICE_CHECK_FAILS mail-1 from=8s until=34s
expect always reason SERVICE_CHECK_FAILS mail-2 from=8s until=34s
expect always working imap 2 from=8s until=34s
expect never failures from=8s until=34s
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, drain_timeout: 5s}]
dns: {zone: cluster.test, ttl: 2s}
