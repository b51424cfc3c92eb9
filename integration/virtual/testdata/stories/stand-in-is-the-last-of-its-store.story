# A node that may not send stands in for imap. It stays after the other node of its store is drained.
cluster imap smtp-outbound round-trip=200 seed=1798618454883 users=manual
host mail-1 member=m1 region=c store=a zone=c2
host mail-2 member=m3 region=a store=b zone=a1
host mail-3 member=m2 region=c store=a zone=c2
12s fail-sender mail-1 mail-2 mail-3 for=52s how=spf
16s drain mail-1 for=26s
36s apply t2
41s switch-off mail-2 mail-3 for=30s
expect reason NODE_MAY_NOT_SEND
expect event assignment.stand_in mail-1 imap
expect event assignment.stop mail-3 imap
expect always clients mail-1 imap list from=52s
-- t1 --
name: t1
pools:
  - name: a
    services: [imap, smtp-outbound]
    count: 2
    where: {store: a}
    users: by-name
  - name: b
    services: [imap, smtp-outbound]
    all: true
    where: {store: b}
    users: by-name
services:
  - name: imap
    drain_timeout: 14s
  - name: smtp-outbound
    floor: 2
    drain_timeout: 11s
    domains: [example.org]
policy:
  max_moving: 50%
  down_after: 10s
  replace_after: 34s
  return_after: 5s
  safe_mode_max: 1m
  drain_delay: 5s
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
  - name: a
    services: [imap, smtp-outbound]
    all: true
    where: {store: a}
    users: by-name
  - name: b
    services: [imap, smtp-outbound]
    all: true
    where: {store: b}
    users: by-name
services:
  - name: imap
    floor: 1
    drain_timeout: 6s
  - name: smtp-outbound
    floor: 2
    drain_timeout: 12s
    domains: [example.org]
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 26s
  return_after: 5s
  safe_mode_max: 1m
  drain_delay: 5s
dns:
  zone: cluster.test
  ttl: 2s
  records:
    - name: _acme-challenge.imap
      type: CNAME
      value: t2.acme.test.
