# A node works, but its check fails, so it is replaced. With drain_delay 0, the operator accepts that DNS is late.
cluster imap smtp-inbound round-trip=200 schema=5 seed=1439
host mail-1 region=a store=a zone=a2
host mail-2 region=a store=b zone=a1
host mail-3 region=a store=a zone=a2
host mail-4 region=a store=b zone=a2
23s drain mail-1 for=25s
36s fail-check mail-3 for=90s
expect always reason SERVICE_CHECK_FAILS mail-3 from=60s until=90s
expect always host mail-3 imap refused from=60s until=90s
expect event assignment.drain mail-3 imap from=95s
expect clients mail-1 imap from=100s
-- t1 --
name: t1
pools:
  - name: a
    services: [imap, smtp-inbound]
    count: 1
    where: {store: a}
  - name: b
    services: [imap, smtp-inbound]
    all: true
    where: {store: b}
services:
  - name: imap
    drain_timeout: 9s
  - name: smtp-inbound
    floor: 2
    drain_timeout: 6s
policy:
  max_moving: 100%
  down_after: 10s
  replace_after: 58s
  return_after: 5s
  safe_mode_max: 1m
  drain_delay: 0s
dns:
  zone: cluster.test
  ttl: 2s
