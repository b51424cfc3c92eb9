# A store begins to hang while its daemon hangs. The daemon recovers before a check has timed out.
cluster imap smtp-inbound round-trip=200 seed=1798334675012
host mail-1 region=b store=a zone=b1
host mail-2 region=b store=a zone=b1
host mail-3 region=c store=a zone=c1
host mail-4 region=b store=a zone=b2
31s hang mail-4 for=50s service=imap
38s hang mail-1 mail-4 for=12s service=imap
40s hang mail-2 for=52s service=smtp-inbound
40s hang-store mail-3 mail-4 for=29s
44s cut-link mail-3 for=14s member=m2
45s hang-store mail-1 mail-4 for=47s
52s hang mail-3 for=36s service=smtp-inbound
1m0s hang-store mail-2 mail-3 for=39s
1m10s cut-link mail-2 for=43s member=m3
1m11s hang-store mail-3 for=19s
expect reason SERVICE_NOT_READY mail-1 until=52s
expect event service.ready mail-1 imap from=50s until=62s
expect always host mail-1 imap sick from=55s until=90s
expect reason SERVICE_CHECK_FAILS mail-1 from=65s until=88s
-- t1 --
name: t1
pools:
  - name: read
    services: [imap]
    count: 1
  - name: rest
    services: [smtp-inbound]
    all: true
services:
  - name: imap
    drain_timeout: 5s
  - name: smtp-inbound
    floor: 1
    drain_timeout: 10s
policy:
  max_moving: 100%
  down_after: 10s
  replace_after: 44s
  return_after: 5s
  safe_mode_max: 1m
  drain_delay: 5s
dns:
  zone: cluster.test
  ttl: 2s
