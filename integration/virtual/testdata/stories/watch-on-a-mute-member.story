# m2 hears the new leader, but cannot answer it, so its state stays old. A watch of the endpoints leaves it.
cluster imap smtp-inbound housekeeping combined=yes latency=20ms round-trip=200 seed=1798888636046
host mail-1 region=c store=a zone=c1
host mail-2 member=m2 region=a store=a zone=a2
host mail-3 member=m3 region=a store=a zone=a1
host mail-4 region=b store=a zone=b1
host mail-5 region=c store=a zone=c1
host mail-6 member=m1 region=b store=a zone=b2
host mail-7 region=b store=a zone=b2
host mail-8 late=yes region=c store=a zone=c1
21s freeze-host mail-1 for=19s
46s cut-member m2 for=51s how=out
46s freeze-host mail-6 for=22s
51s canary t2
1m11s join mail-8 for=16s how=half-built
1m12s freeze-host mail-5 for=54s
expect event node.down mail-5
expect never clients mail-5 imap list from=88s until=120s
-- t1 --
name: t1
pools:
  - name: all
    services: [imap]
    all: true
  - name: chores
    services: [housekeeping]
    count: 1
    shared: true
services:
  - name: imap
    floor: 3
    floors:
      - min: 1
        where: {region: a}
    drain_timeout: 13s
  - name: housekeeping
    drain_timeout: 5s
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 50s
  return_after: 5s
  safe_mode_max: 1m
  repair: approve
  rebalance: approve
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
  - name: all
    services: [imap, smtp-inbound]
    count: 2
  - name: chores
    services: [housekeeping]
    count: 1
    shared: true
services:
  - name: imap
    floor: 2
    floors:
      - min: 1
        where: {region: b}
    drain_timeout: 11s
  - name: smtp-inbound
    floor: 2
    drain_timeout: 6s
  - name: housekeeping
    drain_timeout: 5s
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 38s
  return_after: 5s
  safe_mode_max: 1m
  repair: approve
  rebalance: approve
  rollout:
    canary: 1
    bake: 46s
    on_fail: pause
  drain_delay: 5s
dns:
  zone: cluster.test
  ttl: 2s
  records:
    - name: _acme-challenge.imap
      type: CNAME
      value: t2.acme.test.
