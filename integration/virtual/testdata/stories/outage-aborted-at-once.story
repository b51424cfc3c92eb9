# An accepted outage is aborted before the balancers have seen its drain.
cluster imap smtp-inbound housekeeping round-trip=200 seed=13 users=fence writes=yes
host mail-1 member=m1 region=c store=a zone=c1
host mail-2 member=m3 region=a store=b zone=a1
host mail-3 member=m2 region=c store=a zone=c1
14s abort
20s maintain mail-2 bake=5s deadline=39s how=allow-stop max=1 takes=12s
expect event assignment.undrain mail-2 imap from=20s until=25s
expect always host mail-2 imap works
expect never command
-- t1 --
name: t1
pools:
  - name: a
    services: [imap]
    all: true
    where: {store: a}
    users: by-name
  - name: b
    services: [imap]
    count: 1
    where: {store: b}
    users: by-name
  - name: chores
    services: [housekeeping]
    count: 1
    shared: true
services:
  - name: imap
    drain_timeout: 5s
  - name: housekeeping
    drain_timeout: 5s
policy:
  max_moving: 50%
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
