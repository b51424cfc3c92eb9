# The check is wrong on all nodes, so a new service gets clients although it is sick. Its gate opens for them.
cluster imap webdav combined=yes latency=20ms round-trip=100 seed=1
host mail-1 region=a store=a zone=a2
host mail-2 region=b store=a zone=b1
host mail-3 region=b store=a zone=b2
7s apply t2
18s fail-check mail-1 mail-3 for=55s
18s crash mail-2 service=imap
32s crash mail-2 mail-3 service=webdav
32s kill-agent mail-2 for=51s
39s fail-check mail-1 mail-2 mail-3 for=18s
52s apply t3
expect event assignment.stand_in mail-3 imap
expect clients mail-3 imap list from=54s until=58s
-- t1 --
name: t1
pools:
  - name: read
    services: [imap]
    count: 2
  - name: rest
    services: [webdav]
    count: 1
services:
  - name: imap
    drain_timeout: 6s
  - name: webdav
    drain_timeout: 5s
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 50s
  return_after: 5s
  safe_mode_max: 1m
  drain_delay: 6s
dns:
  zone: cluster.test
  ttl: 2s
  records:
    - name: _acme-challenge.imap
      type: CNAME
      value: t1.acme.test.
-- t2 --
name: t2
pools:
  - name: read
    services: [imap]
    count: 1
  - name: rest
    services: [webdav]
    all: true
services:
  - name: imap
    drain_timeout: 7s
  - name: webdav
    floor: 1
    drain_timeout: 7s
policy:
  max_moving: 100%
  down_after: 10s
  replace_after: 58s
  return_after: 5s
  safe_mode_max: 1m
  drain_delay: 6s
dns:
  zone: cluster.test
  ttl: 2s
  records:
    - name: _acme-challenge.imap
      type: CNAME
      value: t2.acme.test.
-- t3 --
name: t3
pools:
  - name: read
    services: [imap]
    count: 2
  - name: rest
    services: [webdav]
    count: 1
services:
  - name: imap
    drain_timeout: 14s
  - name: webdav
    floor: 1
    drain_timeout: 5s
policy:
  max_moving: 50%
  down_after: 10s
  replace_after: 44s
  return_after: 5s
  safe_mode_max: 1m
  drain_delay: 6s
dns:
  zone: cluster.test
  ttl: 2s
  records:
    - name: _acme-challenge.imap
      type: CNAME
      value: t3.acme.test.
