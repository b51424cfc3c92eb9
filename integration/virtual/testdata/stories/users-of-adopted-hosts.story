# A wrong clock gives the second restore a lower epoch. Adopted hosts must follow its table of users.
cluster imap smtp-inbound round-trip=200 seed=1798796563171 users=fence
host mail-1 member=m2 region=b store=a zone=b1
host mail-2 member=m1 region=c store=a zone=c1
16s restore after=14s
24s restore after=15s
25s drain mail-2 for=40s
33s jump-clock leader by=-40s for=38s
expect event node.adopted mail-1
expect event node.adopted mail-2
expect event users.moved from=71s
expect never logins fail
-- t1 --
name: t1
pools:
  - name: all
    services: [imap, smtp-inbound]
    count: 2
    users: by-name
services:
  - name: imap
    drain_timeout: 6s
  - name: smtp-inbound
    floor: 1
    drain_timeout: 10s
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 30s
  return_after: 5s
  safe_mode_max: 1m
  repair: auto
  drain_delay: 6s
dns:
  zone: cluster.test
  ttl: 2s
  records:
    - name: _acme-challenge.imap
      type: CNAME
      value: t1.acme.test.
