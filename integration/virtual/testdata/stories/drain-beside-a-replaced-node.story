# A drain begins while another drained node and its replacement both serve. The pool keeps its size.
cluster imap smtp-inbound round-trip=100 seed=1798604039449 users=fence
host mail-1 region=b store=a zone=b2
host mail-2 region=b store=a zone=b2
host mail-3 member=m3 region=c store=a zone=c1
host mail-4 member=m2 region=a store=a zone=a1
host mail-5 region=c store=a zone=c2
host mail-6 region=a store=a zone=a2
host mail-7 member=m1 region=a store=a zone=a2
27s maintain mail-1 mail-5 mail-6 bake=3s deadline=23s how=reboot max=3 takes=4s
41s break-guard mail-3 mail-7 for=47s
46s break-guard mail-4 for=59s
49s resume how=same-user
54s claim mail-1 for=29s how=figure
expect working imap 3 from=27s until=40s
expect reason NODE_DRAINING mail-6 until=41s
expect always size read 2 until=54s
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
      shrink_after: 22s
    users: by-name
  - name: rest
    services: [smtp-inbound]
    all: true
services:
  - name: imap
    floor: 2
    drain_timeout: 11s
  - name: smtp-inbound
    floor: 1
    drain_timeout: 8s
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 47s
  return_after: 5s
  safe_mode_max: 1m
  repair: approve
  rebalance: approve
  drain_delay: 6s
dns:
  zone: cluster.test
  ttl: 2s
