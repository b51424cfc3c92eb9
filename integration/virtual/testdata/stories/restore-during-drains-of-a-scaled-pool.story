# The snapshot has drained nodes beside their replacements. The restored pool does not grow for both.
cluster imap webdav housekeeping round-trip=100 seed=1798752636185
host mail-1 region=b store=a zone=b2
host mail-2 region=b store=a zone=b2
host mail-3 region=a store=a zone=a1
host mail-4 region=b store=a zone=b2
host mail-5 region=c store=a zone=c1
12s drain mail-1 for=20s
26s maintain mail-2 mail-4 bake=7s deadline=33s how=command max=3 takes=14s
38s restore after=5s
43s cut-member leader for=29s
expect working imap 5 from=30s until=43s
expect always size read 3 from=55s until=65s
expect never size read 4
expect never size read 5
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
      shrink_after: 10s
  - name: rest
    services: [webdav]
    all: true
  - name: chores
    services: [housekeeping]
    count: 1
    shared: true
services:
  - name: imap
    floor: 1
    drain_timeout: 7s
  - name: webdav
    floor: 1
    drain_timeout: 6s
  - name: housekeeping
    drain_timeout: 5s
policy:
  max_moving: 50%
  down_after: 10s
  replace_after: 28s
  return_after: 5s
  safe_mode_max: 1m
  drain_delay: 8s
dns:
  zone: cluster.test
  ttl: 2s
  records:
    - name: _acme-challenge.imap
      type: CNAME
      value: t1.acme.test.
