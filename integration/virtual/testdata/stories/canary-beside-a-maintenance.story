# A canary begins while a maintenance drains a node, and two hosts are off. They return during the bake. A service
# that is new on one of them serves for the whole bake too.
cluster imap smtp-inbound combined=yes latency=5ms round-trip=200 schema=5 seed=8 writes=yes
host mail-1 region=b store=a zone=b1
host mail-2 region=c store=a zone=c2
host mail-3 region=a store=a zone=a1
host mail-4 region=a store=a zone=a1
host mail-5 region=b store=a zone=b1
18s canary t2
26s defer-mail mail-3 for=49s how=greylist
35s approve for=59s
35s maintain mail-1 bake=7s deadline=30s how=reboot-some max=1 queue=wait takes=10s
48s power-off mail-2 mail-3 for=25s
56s canary t3
expect event node.down mail-2
-- t1 --
name: t1
pools:
  - name: read
    services: [imap]
    scale:
      metric: logins
      target: 100
      min: 2
      max: 5
      shrink_after: 15s
  - name: rest
    services: [smtp-inbound]
    all: true
services:
  - name: imap
    floor: 2
    floors:
      - min: 1
        per: zone
    drain_timeout: 9s
  - name: smtp-inbound
    drain_timeout: 9s
policy:
  max_moving: 100%
  down_after: 10s
  replace_after: 45s
  return_after: 5s
  safe_mode_max: 1m
  repair: approve
  rebalance: approve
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
  - name: read
    services: [imap]
    scale:
      metric: logins
      target: 100
      min: 2
      max: 5
      shrink_after: 25s
  - name: rest
    services: [smtp-inbound]
    all: true
services:
  - name: imap
    drain_timeout: 10s
  - name: smtp-inbound
    floor: 1
    drain_timeout: 13s
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 24s
  return_after: 5s
  safe_mode_max: 1m
  repair: approve
  rebalance: approve
  rollout:
    canary: 1
    bake: 24s
    on_fail: pause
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
  - name: read
    services: [imap]
    scale:
      metric: logins
      target: 100
      min: 2
      max: 5
      shrink_after: 23s
  - name: rest
    services: [smtp-inbound]
    all: true
services:
  - name: imap
    floor: 1
    drain_timeout: 10s
  - name: smtp-inbound
    floor: 1
    drain_timeout: 8s
policy:
  max_moving: 50%
  down_after: 10s
  replace_after: 48s
  return_after: 5s
  safe_mode_max: 1m
  repair: approve
  rebalance: approve
  rollout:
    canary: 1
    bake: 35s
    on_fail: pause
  drain_delay: 0s
dns:
  zone: cluster.test
  ttl: 2s
  records:
    - name: _acme-challenge.imap
      type: CNAME
      value: t3.acme.test.
