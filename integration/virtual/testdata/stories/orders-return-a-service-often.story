# Each return of a service follows a canary or a rollback of the operator. That is no loop.
cluster imap smtp-inbound housekeeping round-trip=200 seed=1798837288089 writes=yes
host mail-1 region=c store=a zone=c1
host mail-2 region=a store=a zone=a2
host mail-3 region=b store=a zone=b1
host mail-4 region=b store=a zone=b1
3s canary t3
7s rollback
14s canary t5
15s canary t4
16s rollback
17s rollback
24s kill-member m1 for=56s
29s apply t2
30s hold-secondary for=11s
32s rollback
32s claim mail-2 for=48s how=proxy
40s claim mail-2 for=59s how=capacity
expect event assignment.undrain mail-2 smtp-inbound from=7s until=13s
expect event assignment.undrain mail-2 smtp-inbound from=15s until=23s
expect event assignment.undrain * smtp-inbound from=32s
expect always working smtp-inbound 3
-- t1 --
name: t1
pools:
  - name: read
    services: [imap]
    count: 1
  - name: rest
    services: [smtp-inbound]
    all: true
  - name: chores
    services: [housekeeping]
    count: 1
    shared: true
services:
  - name: imap
    floor: 1
    drain_timeout: 13s
  - name: smtp-inbound
    floor: 1
    drain_timeout: 8s
  - name: housekeeping
    drain_timeout: 5s
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 57s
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
  - name: read
    services: [imap]
    count: 2
  - name: rest
    services: [smtp-inbound]
    all: true
  - name: chores
    services: [housekeeping]
    count: 1
    shared: true
services:
  - name: imap
    floor: 1
    drain_timeout: 8s
  - name: smtp-inbound
    drain_timeout: 10s
  - name: housekeeping
    drain_timeout: 5s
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
    services: [smtp-inbound]
    count: 1
  - name: chores
    services: [housekeeping]
    count: 1
    shared: true
services:
  - name: imap
    floor: 1
    drain_timeout: 7s
  - name: smtp-inbound
    drain_timeout: 8s
  - name: housekeeping
    drain_timeout: 5s
policy:
  max_moving: 100%
  down_after: 10s
  replace_after: 41s
  return_after: 5s
  safe_mode_max: 1m
  rollout:
    canary: 1
    bake: 44s
    on_fail: pause
  drain_delay: 5s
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
  - name: read
    services: [imap]
    count: 1
  - name: rest
    services: [smtp-inbound]
    all: true
  - name: chores
    services: [housekeeping]
    count: 1
    shared: true
services:
  - name: imap
    floor: 1
    drain_timeout: 14s
  - name: smtp-inbound
    drain_timeout: 9s
  - name: housekeeping
    drain_timeout: 5s
policy:
  max_moving: 50%
  down_after: 10s
  replace_after: 20s
  return_after: 5s
  safe_mode_max: 1m
  rollout:
    canary: 1
    bake: 36s
    on_fail: pause
  drain_delay: 5s
dns:
  zone: cluster.test
  ttl: 2s
  records:
    - name: _acme-challenge.imap
      type: CNAME
      value: t4.acme.test.
-- t5 --
name: t5
pools:
  - name: read
    services: [imap]
    count: 3
  - name: rest
    services: [smtp-inbound]
    count: 1
  - name: chores
    services: [housekeeping]
    count: 1
    shared: true
services:
  - name: imap
    drain_timeout: 10s
  - name: smtp-inbound
    floor: 1
    drain_timeout: 14s
  - name: housekeeping
    drain_timeout: 5s
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 51s
  return_after: 5s
  safe_mode_max: 1m
  rollout:
    canary: 1
    bake: 1m10s
    on_fail: pause
  drain_delay: 5s
dns:
  zone: cluster.test
  ttl: 2s
  records:
    - name: _acme-challenge.imap
      type: CNAME
      value: t5.acme.test.
