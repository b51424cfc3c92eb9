# Before schema 5, a node first starts imap while it bakes, and its check never passes. No further work may begin.
cluster imap smtp-inbound round-trip=100 seed=1 users=manual schema=4
host mail-1 member=m1 region=a store=a zone=a1
host mail-2 member=m2 region=a store=a zone=a2
host mail-3 region=a store=a zone=a2
host mail-4 member=m3 region=c store=a zone=c2
host mail-5 region=b store=a zone=b1
35s fail-check mail-3 mail-4 for=51s
35s maintain mail-1 mail-3 mail-4 bake=12s deadline=25s how=reboot-some max=3 takes=4s
1m7s fail-check mail-1 mail-2 for=50s
expect never event maintenance.node_done until=62s
expect reason SERVICE_CHECK_FAILS until=66s
expect never command mail-1 until=85s
expect event maintenance.stopped until=85s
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
      shrink_after: 24s
    users: by-name
  - name: rest
    services: [smtp-inbound]
    all: true
services:
  - name: imap
    drain_timeout: 15s
  - name: smtp-inbound
    drain_timeout: 12s
policy:
  max_moving: 50%
  down_after: 10s
  replace_after: 33s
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
