# All nodes are removed. The first new one must not wait for others, as in a new cluster.
cluster imap smtp-inbound round-trip=200 schema=5 seed=1798449544792
host mail-1 region=c store=a zone=c2
host mail-2 region=a store=a zone=a2
11s remove mail-1 for=44s how=drained
25s maintain mail-1 mail-2 bake=6s deadline=22s how=restart max=2 takes=9s
25s remove mail-1 for=1m0s how=force
31s apply t6
32s fail-work for=58s how=power-off
34s remove mail-2 for=50s how=force
35s maintain mail-1 bake=5s deadline=40s how=reboot-some max=1 takes=11s
40s apply t2
46s vanish for=15s how=work-ends
56s apply t3
57s apply t4
59s apply t5
expect event node.removed mail-1 until=40s
expect always working imap 0 from=40s until=80s
expect clients mail-2 imap from=84s until=95s
-- t1 --
name: t1
pools:
  - name: all
    services: [imap]
    all: true
services:
  - name: imap
    drain_timeout: 7s
policy:
  max_moving: 50%
  down_after: 10s
  replace_after: 35s
  return_after: 5s
  safe_mode_max: 1m
  drain_delay: 0s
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
  - name: all
    services: [imap, smtp-inbound]
    count: 2
services:
  - name: imap
    floor: 1
    drain_timeout: 13s
  - name: smtp-inbound
    drain_timeout: 9s
policy:
  max_moving: 100%
  down_after: 10s
  replace_after: 26s
  return_after: 5s
  safe_mode_max: 1m
  drain_delay: 0s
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
  - name: all
    services: [imap, smtp-inbound]
    all: true
services:
  - name: imap
    floor: 1
    drain_timeout: 12s
  - name: smtp-inbound
    drain_timeout: 14s
policy:
  max_moving: 100%
  down_after: 10s
  replace_after: 35s
  return_after: 5s
  safe_mode_max: 1m
  drain_delay: 0s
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
  - name: all
    services: [imap]
    count: 1
services:
  - name: imap
    floor: 1
    drain_timeout: 10s
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 26s
  return_after: 5s
  safe_mode_max: 1m
  drain_delay: 0s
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
  - name: all
    services: [imap]
    all: true
services:
  - name: imap
    drain_timeout: 13s
policy:
  max_moving: 100%
  down_after: 10s
  replace_after: 22s
  return_after: 5s
  safe_mode_max: 1m
  drain_delay: 0s
dns:
  zone: cluster.test
  ttl: 2s
  records:
    - name: _acme-challenge.imap
      type: CNAME
      value: t5.acme.test.
-- t6 --
name: t6
pools:
  - name: all
    services: [imap]
    all: true
services:
  - name: imap
    floor: 1
    drain_timeout: 7s
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 56s
  return_after: 5s
  safe_mode_max: 1m
  drain_delay: 0s
dns:
  zone: cluster.test
  ttl: 2s
  records:
    - name: _acme-challenge.imap
      type: CNAME
      value: t6.acme.test.
