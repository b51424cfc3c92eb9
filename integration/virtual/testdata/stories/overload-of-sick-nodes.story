# The load rises while all checks of a pool fail. Status must not be OK when they pass again.
cluster imap smtp-inbound housekeeping round-trip=200 seed=1798792661876
host mail-1 region=b store=a zone=b2
host mail-2 region=a store=a zone=a2
host mail-3 member=m1 region=b store=a zone=b1
host mail-4 region=a store=a zone=a2
host mail-5 member=m2 region=a store=a zone=a1
host mail-6 member=m3 region=c store=a zone=c1
host mail-7 region=c store=a zone=c1
37s fail-check mail-1 mail-2 for=39s
40s load for=63s total=500
expect reason LOAD_OF_SICK_NODES until=76s
expect reason POOL_OVERLOADED from=76s
expect never status ok from=45s until=102s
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
      shrink_after: 18s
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
    drain_timeout: 9s
  - name: smtp-inbound
    drain_timeout: 7s
  - name: housekeeping
    drain_timeout: 5s
policy:
  max_moving: 50%
  down_after: 10s
  replace_after: 57s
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
