# Most nodes need a PROXY header, so nginx leaves out the others.
cluster imap smtp-inbound round-trip=200 seed=1798334674734
host mail-1 region=c store=a zone=c2
host mail-2 region=b store=a zone=b2
host mail-3 region=c store=a zone=c2
host mail-4 region=a store=a zone=a1
host mail-5 region=b store=a zone=b1
14s claim mail-1 for=37s how=proxy
22s claim mail-2 for=36s how=proxy
33s claim mail-5 for=59s how=proxy
36s canary t2
36s maintain mail-2 mail-3 mail-5 bake=7s deadline=26s how=restart max=1 takes=7s
1m3s canary t3
expect reason ODD_PROXY mail-3
expect never clients mail-3 imap nginx until=45s
expect always clients mail-1 imap nginx from=30s until=45s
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
      shrink_after: 28s
  - name: rest
    services: [smtp-inbound]
    all: true
services:
  - name: imap
    drain_timeout: 7s
  - name: smtp-inbound
    floor: 1
    drain_timeout: 8s
policy:
  max_moving: 50%
  down_after: 10s
  replace_after: 49s
  return_after: 5s
  safe_mode_max: 1m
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
      shrink_after: 12s
  - name: rest
    services: [smtp-inbound]
    all: true
services:
  - name: imap
    floor: 2
    drain_timeout: 9s
  - name: smtp-inbound
    floor: 1
    drain_timeout: 15s
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 31s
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
      shrink_after: 18s
  - name: rest
    services: [smtp-inbound]
    all: true
services:
  - name: imap
    floor: 2
    drain_timeout: 13s
  - name: smtp-inbound
    floor: 1
    drain_timeout: 15s
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 58s
  return_after: 5s
  safe_mode_max: 1m
  rollout:
    canary: 1
    bake: 56s
    on_fail: revert
  drain_delay: 5s
dns:
  zone: cluster.test
  ttl: 2s
