# A topology removes smtp-inbound, and the next one has it again before the ports have closed.
cluster imap smtp-inbound round-trip=200 seed=1798451594107
host mail-1 region=b store=a zone=b1
host mail-2 region=b store=b zone=b1
host mail-3 region=a store=a zone=a2
host mail-4 region=a store=b zone=a2
7s ignore-stop mail-1 for=31s service=imap
21s apply t3
28s canary t4
30s rollback
40s break-starts mail-1 mail-2 mail-3 mail-4 for=40s how=crash-and-exit service=imap
41s apply t2
46s ignore-stop mail-2 for=15s service=imap
48s lose-store mail-1 mail-2 mail-3 mail-4 for=56s
54s ignore-stop mail-1 for=30s service=imap
expect event assignment.drain mail-1 smtp-inbound until=27s
expect event assignment.undrain mail-1 smtp-inbound from=28s until=33s
expect always host mail-1 smtp-inbound works until=33s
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
    drain_timeout: 12s
  - name: smtp-inbound
    floor: 1
    drain_timeout: 12s
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 37s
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
  - name: a
    services: [imap, smtp-inbound]
    all: true
    where: {store: a}
  - name: b
    services: [imap, smtp-inbound]
    count: 2
    where: {store: b}
services:
  - name: imap
    drain_timeout: 7s
  - name: smtp-inbound
    floor: 2
    drain_timeout: 15s
policy:
  max_moving: 100%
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
      value: t2.acme.test.
-- t3 --
name: t3
pools:
  - name: a
    services: [imap]
    all: true
    where: {store: a}
  - name: b
    services: [imap]
    all: true
    where: {store: b}
services:
  - name: imap
    floor: 1
    drain_timeout: 11s
policy:
  max_moving: 100%
  down_after: 10s
  replace_after: 21s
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
-- t4 --
name: t4
pools:
  - name: a
    services: [imap, smtp-inbound]
    all: true
    where: {store: a}
  - name: b
    services: [imap, smtp-inbound]
    count: 1
    where: {store: b}
services:
  - name: imap
    drain_timeout: 10s
  - name: smtp-inbound
    floor: 1
    drain_timeout: 5s
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 35s
  return_after: 5s
  safe_mode_max: 1m
  rollout:
    canary: 1
    bake: 35s
    on_fail: revert
  drain_delay: 6s
dns:
  zone: cluster.test
  ttl: 2s
  records:
    - name: _acme-challenge.imap
      type: CNAME
      value: t4.acme.test.
