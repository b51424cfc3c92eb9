# The only node of a store fails its check, but its users can work. A drain must not take it.
cluster imap smtp-inbound round-trip=100 seed=3244
host mail-1 region=b store=a zone=b1
host mail-2 region=c store=b zone=c1
11s fail-check mail-2 for=50s
40s drain mail-2 for=20s
expect always reason SERVICE_CHECK_FAILS mail-2 from=20s until=58s
expect refused DrainNode NEEDS_ALLOW_STOP
expect always host mail-2 imap works
-- t1 --
name: t1
pools:
  - name: a
    services: [imap, smtp-inbound]
    count: 1
    where: {store: a}
  - name: b
    services: [imap, smtp-inbound]
    count: 1
    where: {store: b}
services:
  - name: imap
    floor: 1
    drain_timeout: 6s
  - name: smtp-inbound
    drain_timeout: 14s
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 24s
  return_after: 5s
  safe_mode_max: 1m
  drain_delay: 5s
dns:
  zone: cluster.test
  ttl: 2s
