# A freeze holds the starts of an approved plan. They need no second approval.
cluster imap smtp-inbound housekeeping round-trip=200 schema=5 seed=36
host mail-1 region=b store=a zone=b1
host mail-2 region=a store=a zone=a2
host mail-3 region=b store=a zone=b2
host mail-4 region=b store=a zone=b2
host mail-5 region=a store=a zone=a2
host mail-6 region=a store=a zone=a1
host mail-7 region=c store=a zone=c2
23s claim mail-1 for=19s how=figure-with-store
29s load for=55s total=300
37s freeze mail-2 for=58s how=all service=imap
37s approve for=36s
expect event plan.approved until=45s
expect always reason MOVE_HELD mail-3 from=45s until=92s
expect never event plan.approved from=75s
expect clients mail-3 imap from=95s until=110s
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
      shrink_after: 23s
  - name: rest
    services: [smtp-inbound]
    all: true
  - name: chores
    services: [housekeeping]
    count: 1
    shared: true
services:
  - name: imap
    drain_timeout: 14s
  - name: smtp-inbound
    floor: 1
    drain_timeout: 6s
  - name: housekeeping
    drain_timeout: 5s
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 40s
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
