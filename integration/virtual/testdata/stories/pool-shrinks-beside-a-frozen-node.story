# A pool shrinks while one of its nodes is frozen. The other node takes its drain back, and keeps the slot.
cluster imap smtp-inbound round-trip=200 seed=2
host mail-1 region=a store=a zone=a1
host mail-2 region=b store=b zone=b1
host mail-3 region=b store=a zone=b1
host mail-4 region=b store=b zone=b2
host mail-5 region=a store=a zone=a1
4s power-off mail-3 for=41s
17s approve for=13s
31s freeze-host mail-5 for=37s
41s freeze-host mail-2 for=16s
44s canary t2
45s approve for=55s
53s apply t3
expect event assignment.undrain mail-4 imap until=52s
expect event assignment.stand_in mail-4 smtp-inbound from=53s
expect always clients mail-4 imap list from=70s
expect always clients mail-4 smtp-inbound list from=70s
-- t1 --
name: t1
pools:
  - name: a
    services: [imap]
    count: 2
    where: {store: a}
  - name: b
    services: [imap]
    all: true
    where: {store: b}
services:
  - name: imap
    floor: 2
    drain_timeout: 12s
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 42s
  return_after: 5s
  safe_mode_max: 1m
  repair: approve
  rebalance: auto
  drain_delay: 8s
dns:
  zone: cluster.test
  ttl: 2s
-- t2 --
name: t2
pools:
  - name: a
    services: [imap]
    count: 3
    where: {store: a}
  - name: b
    services: [imap]
    count: 1
    where: {store: b}
services:
  - name: imap
    drain_timeout: 6s
policy:
  max_moving: 100%
  down_after: 10s
  replace_after: 1m
  return_after: 5s
  safe_mode_max: 1m
  repair: approve
  rebalance: auto
  rollout:
    canary: 1
    bake: 46s
    on_fail: pause
  drain_delay: 8s
dns:
  zone: cluster.test
  ttl: 2s
-- t3 --
name: t3
pools:
  - name: a
    services: [imap, smtp-inbound]
    count: 1
    where: {store: a}
  - name: b
    services: [imap, smtp-inbound]
    count: 1
    where: {store: b}
services:
  - name: imap
    drain_timeout: 5s
  - name: smtp-inbound
    drain_timeout: 6s
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 33s
  return_after: 5s
  safe_mode_max: 1m
  repair: approve
  rebalance: auto
  drain_delay: 8s
dns:
  zone: cluster.test
  ttl: 2s
