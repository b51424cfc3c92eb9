# A verifier finds a fault of one service, and two certificates expire before that ends. The certificates concern
# all services, so a new period begins.
cluster imap smtp-inbound housekeeping combined=yes latency=40ms outside=yes round-trip=200 seed=178
host mail-1 region=a store=a zone=a2
host mail-2 member=m2 region=b store=a zone=b2
host mail-3 member=m1 region=a store=a zone=a1
host mail-4 region=a store=a zone=a1
host mail-5 member=m3 region=a store=a zone=a1
host mail-6 region=c store=a zone=c1
16s fail-unseen mail-4 for=40s how=now
50s expire mail-1 mail-2 for=46s
expect reason VERIFY_FAILS mail-4
expect period EFFECT_MAY_FAIL smtp-inbound
expect period EFFECT_MAY_FAIL -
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
      shrink_after: 14s
  - name: rest
    services: [smtp-inbound]
    all: true
  - name: chores
    services: [housekeeping]
    count: 1
    shared: true
services:
  - name: imap
    floors:
      - min: 1
        per: zone
    drain_timeout: 11s
  - name: smtp-inbound
    floor: 1
    drain_timeout: 6s
  - name: housekeeping
    drain_timeout: 5s
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 59s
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
