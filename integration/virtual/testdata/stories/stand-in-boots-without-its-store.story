# A stand-in boots while its store hangs, and the other node is lost. Its start gets the usual time.
cluster imap webdav housekeeping round-trip=200 seed=1798510508226 users=fence
host mail-1 region=a store=a zone=a1
host mail-2 region=c store=a zone=c1
host mail-3 region=c store=a zone=c2
host mail-4 region=a store=a zone=a1
host mail-5 region=c store=a zone=c2
1s jump-clock m3 by=-40s for=11s
5s canary t3
9s confirm-off mail-1 for=25s
23s lose-store mail-1 for=56s
49s hang-store mail-1 for=55s
50s jump-clock m1 by=40s for=38s
54s confirm-off mail-4 for=20s
59s canary t2
59s confirm-off mail-4 for=34s
expect event assignment.pool mail-1 housekeeping until=60s
expect always host mail-1 housekeeping refused from=62s until=76s
expect event node.down mail-4
expect never event assignment.stand_in * housekeeping from=54s until=76s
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
    users: by-name
  - name: rest
    services: [webdav]
    all: true
  - name: chores
    services: [housekeeping]
    count: 1
    shared: true
services:
  - name: imap
    floor: 2
    drain_timeout: 10s
  - name: webdav
    floor: 1
    drain_timeout: 13s
  - name: housekeeping
    drain_timeout: 5s
policy:
  max_moving: 50%
  down_after: 10s
  replace_after: 59s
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
    scale:
      metric: logins
      target: 100
      min: 2
      max: 5
      shrink_after: 27s
    users: by-name
  - name: rest
    services: [webdav]
    all: true
  - name: chores
    services: [housekeeping]
    count: 1
    shared: true
services:
  - name: imap
    drain_timeout: 11s
  - name: webdav
    floor: 1
    drain_timeout: 8s
  - name: housekeeping
    drain_timeout: 5s
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 59s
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
      shrink_after: 20s
    users: "off"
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
    drain_timeout: 5s
  - name: webdav
    drain_timeout: 10s
  - name: housekeeping
    drain_timeout: 5s
policy:
  max_moving: 100%
  down_after: 10s
  replace_after: 37s
  return_after: 5s
  safe_mode_max: 1m
  rollout:
    canary: 1
    bake: 35s
    on_fail: revert
  drain_delay: 5s
dns:
  zone: cluster.test
  ttl: 2s
  records:
    - name: _acme-challenge.imap
      type: CNAME
      value: t3.acme.test.
