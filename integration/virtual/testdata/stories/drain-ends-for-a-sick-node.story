# A healthy node that drains serves again when a failed check breaks the floor.
cluster imap webdav round-trip=200 seed=1798476344506 users=fence writes=yes
host mail-1 region=c store=a zone=c2
host mail-2 region=a store=a zone=a1
host mail-3 region=b store=a zone=b1
host mail-4 region=b store=a zone=b1
host mail-5 region=c store=a zone=c1
13s canary t4
20s canary t6
23s hang-store mail-1 mail-2 mail-3 mail-5 for=42s
34s hang-store mail-1 mail-3 for=31s
36s apply t2
37s pause for=47s how=abort
43s canary t5
1m4s canary t3
expect reason SERVICE_CHECK_FAILS mail-3
expect event assignment.undrain mail-4 webdav from=43s until=63s
expect clients mail-4 webdav from=50s until=64s
-- t1 --
name: t1
pools:
  - name: read
    services: [imap]
    count: 1
    users: by-name
  - name: rest
    services: [webdav]
    all: true
services:
  - name: imap
    drain_timeout: 14s
  - name: webdav
    drain_timeout: 12s
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 53s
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
    count: 2
    users: by-domain
  - name: rest
    services: [webdav]
    count: 1
services:
  - name: imap
    drain_timeout: 11s
  - name: webdav
    drain_timeout: 10s
policy:
  max_moving: 100%
  down_after: 10s
  replace_after: 48s
  return_after: 5s
  safe_mode_max: 1m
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
    count: 3
    users: by-name
  - name: rest
    services: [webdav]
    count: 1
services:
  - name: imap
    drain_timeout: 13s
  - name: webdav
    drain_timeout: 9s
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 42s
  return_after: 5s
  safe_mode_max: 1m
  rollout:
    canary: 1
    bake: 58s
    on_fail: pause
  drain_delay: 5s
dns:
  zone: cluster.test
  ttl: 2s
  records:
    - name: _acme-challenge.imap
      type: CNAME
      value: t3.acme.test.
-- t4 --
name: t4
pools:
  - name: read
    services: [imap]
    count: 1
    users: by-name
  - name: rest
    services: [webdav]
    all: true
services:
  - name: imap
    floor: 1
    drain_timeout: 14s
  - name: webdav
    floor: 1
    drain_timeout: 11s
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 1m
  return_after: 5s
  safe_mode_max: 1m
  rollout:
    canary: 1
    bake: 32s
    on_fail: pause
  drain_delay: 5s
dns:
  zone: cluster.test
  ttl: 2s
  records:
    - name: _acme-challenge.imap
      type: CNAME
      value: t4.acme.test.
-- t5 --
name: t5
pools:
  - name: read
    services: [imap]
    count: 1
    users: by-name
  - name: rest
    services: [webdav]
    count: 1
services:
  - name: imap
    floor: 1
    drain_timeout: 7s
  - name: webdav
    drain_timeout: 7s
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 32s
  return_after: 5s
  safe_mode_max: 1m
  rollout:
    canary: 1
    bake: 1m8s
    on_fail: pause
  drain_delay: 5s
dns:
  zone: cluster.test
  ttl: 2s
  records:
    - name: _acme-challenge.imap
      type: CNAME
      value: t5.acme.test.
-- t6 --
name: t6
pools:
  - name: read
    services: [imap]
    count: 3
    users: by-name
  - name: rest
    services: [webdav]
    all: true
services:
  - name: imap
    floor: 2
    drain_timeout: 6s
  - name: webdav
    drain_timeout: 7s
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 47s
  return_after: 5s
  safe_mode_max: 1m
  rollout:
    canary: 1
    bake: 24s
    on_fail: revert
  drain_delay: 5s
dns:
  zone: cluster.test
  ttl: 2s
  records:
    - name: _acme-challenge.imap
      type: CNAME
      value: t6.acme.test.
