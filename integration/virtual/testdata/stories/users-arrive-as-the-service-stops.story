# Dovecot keeps running for groups that are on their way to it.
cluster imap smtp-inbound round-trip=200 seed=1798476341481 users=fence
host mail-1 region=a store=a zone=a2
host mail-2 region=a store=a zone=a1
host mail-3 region=b store=a zone=b2
host mail-4 region=c store=a zone=c1
host mail-5 region=c store=a zone=c1
18s maintain mail-1 mail-5 bake=8s deadline=38s how=reboot max=1 takes=6s
26s abort
38s maintain mail-1 mail-3 mail-4 mail-5 bake=4s deadline=32s how=reboot max=3 takes=9s
42s maintain mail-1 mail-2 mail-4 mail-5 bake=6s deadline=29s how=command max=2 takes=14s
45s abort
46s abort
47s jump-clock m1 by=-40s for=52s
1m14s ignore-stop mail-1 for=18s service=imap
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
    users: by-domain
  - name: rest
    services: [smtp-inbound]
    all: true
services:
  - name: imap
    drain_timeout: 5s
  - name: smtp-inbound
    drain_timeout: 9s
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 29s
  return_after: 5s
  safe_mode_max: 1m
  drain_delay: 0s
dns:
  zone: cluster.test
  ttl: 2s
  records:
    - name: _acme-challenge.imap
      type: CNAME
      value: t1.acme.test.
