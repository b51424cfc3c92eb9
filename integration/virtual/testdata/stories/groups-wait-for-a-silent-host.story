# The groups are turned on while a host with users is off. No Dovecot starts, even below the floor.
cluster imap webdav round-trip=100 seed=1798815122258 users=manual
host mail-1 member=m3 region=a store=a zone=a2
host mail-2 member=m1 region=b store=a zone=b1
host mail-3 region=a store=a zone=a2
host mail-4 member=m2 region=b store=a zone=b1
host mail-5 region=a store=a zone=a1
host mail-6 region=a store=a zone=a1
host mail-7 region=c store=a zone=c2
21s apply t3
37s power-off mail-2 for=46s
39s canary t2
expect always reason USERS_NOT_BEGUN from=58s until=80s
expect always status floor-broken from=58s until=80s
expect never event assignment.start * imap from=37s until=82s
expect users mail-2 from=83s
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
      shrink_after: 19s
    users: by-name
  - name: rest
    services: [webdav]
    all: true
services:
  - name: imap
    floor: 1
    drain_timeout: 8s
  - name: webdav
    floor: 1
    drain_timeout: 10s
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 22s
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
      shrink_after: 17s
    users: by-name
  - name: rest
    services: [webdav]
    all: true
services:
  - name: imap
    floor: 2
    drain_timeout: 7s
  - name: webdav
    floor: 1
    drain_timeout: 9s
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 20s
  return_after: 5s
  safe_mode_max: 1m
  rollout:
    canary: 1
    bake: 27s
    on_fail: pause
  drain_delay: 8s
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
      shrink_after: 17s
    users: "off"
  - name: rest
    services: [webdav]
    all: true
services:
  - name: imap
    floor: 2
    drain_timeout: 7s
  - name: webdav
    floor: 1
    drain_timeout: 6s
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 57s
  return_after: 5s
  safe_mode_max: 1m
  drain_delay: 8s
dns:
  zone: cluster.test
  ttl: 2s
  records:
    - name: _acme-challenge.imap
      type: CNAME
      value: t3.acme.test.
