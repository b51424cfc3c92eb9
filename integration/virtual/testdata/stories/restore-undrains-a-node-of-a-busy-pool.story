# A restore undrains a node whose replacement serves too. The busy pool keeps both.
cluster imap webdav round-trip=100 seed=1798434549433
host mail-1 region=b store=a zone=b1
host mail-2 region=c store=a zone=c1
host mail-3 region=c store=a zone=c1
host mail-4 region=a store=a zone=a2
host mail-5 region=c store=a zone=c2
host mail-6 region=c store=a zone=c1
16s maintain mail-2 mail-3 mail-4 mail-5 bake=6s deadline=21s how=restart max=3 takes=3s
22s load for=50s total=500
29s restore after=20s
31s approve for=28s
31s vanish for=34s how=work-ends
32s canary t2
45s resume how=take-over
50s canary t3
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
    services: [webdav]
    all: true
services:
  - name: imap
    drain_timeout: 11s
  - name: webdav
    drain_timeout: 15s
policy:
  max_moving: 100%
  down_after: 10s
  replace_after: 36s
  return_after: 5s
  safe_mode_max: 1m
  repair: approve
  rebalance: approve
  drain_delay: 5s
dns:
  zone: cluster.test
  ttl: 2s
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
      shrink_after: 26s
  - name: rest
    services: [webdav]
    all: true
services:
  - name: imap
    floor: 1
    drain_timeout: 8s
  - name: webdav
    drain_timeout: 12s
policy:
  max_moving: 50%
  down_after: 10s
  replace_after: 55s
  return_after: 5s
  safe_mode_max: 1m
  repair: approve
  rebalance: approve
  rollout:
    canary: 1
    bake: 43s
    on_fail: pause
  drain_delay: 5s
dns:
  zone: cluster.test
  ttl: 2s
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
  - name: rest
    services: [webdav]
    all: true
services:
  - name: imap
    floor: 2
    drain_timeout: 12s
  - name: webdav
    drain_timeout: 7s
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 33s
  return_after: 5s
  safe_mode_max: 1m
  repair: approve
  rebalance: approve
  rollout:
    canary: 1
    bake: 59s
    on_fail: revert
  drain_delay: 5s
dns:
  zone: cluster.test
  ttl: 2s
