# A canary holds a drain beyond its deadline. Under schema 2 too, clients are told before the port closes.
cluster imap smtp-inbound round-trip=200 schema=2 seed=1798433006094
host mail-1 region=b store=a zone=b1
host mail-2 region=b store=a zone=b2
host mail-3 region=a store=a zone=a1
host mail-4 region=b store=a zone=b1
host mail-5 region=b store=a zone=b1
host mail-6 region=a store=a zone=a1
host mail-7 region=b store=a zone=b1
16s hang-store mail-3 for=34s
22s maintain mail-1 mail-2 bake=1s deadline=31s how=reboot-some max=2 takes=5s
40s canary t2
expect always reason MOVE_HELD mail-1 from=58s until=68s
expect event assignment.drain mail-1 imap from=68s
expect never failures
expect event maintenance.done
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
      shrink_after: 17s
  - name: rest
    services: [smtp-inbound]
    all: true
services:
  - name: imap
    floor: 1
    drain_timeout: 9s
  - name: smtp-inbound
    floor: 1
    drain_timeout: 15s
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 54s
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
      shrink_after: 16s
  - name: rest
    services: [smtp-inbound]
    all: true
services:
  - name: imap
    drain_timeout: 11s
  - name: smtp-inbound
    floor: 1
    drain_timeout: 9s
policy:
  max_moving: 100%
  down_after: 10s
  replace_after: 54s
  return_after: 5s
  safe_mode_max: 1m
  rollout:
    canary: 1
    bake: 23s
    on_fail: pause
  drain_delay: 5s
dns:
  zone: cluster.test
  ttl: 2s
