# The only node that answers has a wrong check. Nodes that hang do not replace it.
cluster imap smtp-inbound round-trip=200 seed=1798434558263
host mail-1 member=m1 region=c store=a zone=c1
host mail-2 member=m2 region=c store=a zone=c2
host mail-3 member=m3 region=a store=a zone=a2
7s fail-check mail-3 for=24s
22s fail-check mail-1 for=46s
43s hang mail-2 mail-3 for=50s service=imap
46s restart-agent mail-1 mail-2
1m4s drain mail-1 for=41s
expect always reason SERVICE_CHECK_FAILS mail-1 from=30s until=66s
expect refused DrainNode NEEDS_ALLOW_STOP
expect always clients mail-1 imap gate from=60s
-- t1 --
name: t1
pools:
  - name: all
    services: [imap, smtp-inbound]
    all: true
services:
  - name: imap
    drain_timeout: 8s
  - name: smtp-inbound
    drain_timeout: 15s
policy:
  max_moving: 100%
  down_after: 10s
  replace_after: 27s
  return_after: 5s
  safe_mode_max: 1m
  drain_delay: 6s
dns:
  zone: cluster.test
  ttl: 2s
