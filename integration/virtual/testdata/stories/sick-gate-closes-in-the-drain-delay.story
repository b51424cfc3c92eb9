# A sick node has clients when its drain begins. Its gate closes once enough others are ready.
cluster imap smtp-inbound housekeeping round-trip=200 seed=1798614446068
host mail-1 member=m3 region=c store=a zone=c2
host mail-2 member=m1 region=c store=a zone=c2
host mail-3 region=b store=a zone=b1
host mail-4 region=c store=a zone=c2
host mail-5 member=m2 region=b store=a zone=b2
18s load for=39s total=300
31s defer-mail mail-2 mail-3 mail-5 for=31s
34s lose-store mail-2 for=1m0s
43s expire mail-1 mail-2 mail-3 mail-4 for=33s
51s lose-store mail-3 for=39s
51s apply t2
1m0s defer-mail mail-1 for=19s
1m8s drain mail-2 mail-3 for=40s
expect always clients mail-2 imap gate from=60s until=67s
expect event assignment.drain mail-2 imap from=68s until=76s
expect host mail-2 imap refused from=68s until=80s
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
      shrink_after: 12s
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
    drain_timeout: 15s
  - name: smtp-inbound
    drain_timeout: 13s
  - name: housekeeping
    drain_timeout: 5s
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 32s
  return_after: 5s
  safe_mode_max: 1m
  repair: approve
  rebalance: auto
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
    scale:
      metric: logins
      target: 100
      min: 2
      max: 5
      shrink_after: 22s
  - name: rest
    services: [smtp-inbound]
    all: true
  - name: chores
    services: [housekeeping]
    count: 1
    shared: true
services:
  - name: imap
    drain_timeout: 6s
  - name: smtp-inbound
    drain_timeout: 14s
  - name: housekeeping
    drain_timeout: 5s
policy:
  max_moving: 100%
  down_after: 10s
  replace_after: 26s
  return_after: 5s
  safe_mode_max: 1m
  repair: approve
  rebalance: auto
  drain_delay: 5s
dns:
  zone: cluster.test
  ttl: 2s
  records:
    - name: _acme-challenge.imap
      type: CNAME
      value: t2.acme.test.
