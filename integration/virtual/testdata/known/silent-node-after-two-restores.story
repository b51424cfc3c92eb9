# Hosts die just after a restore, and one returns during a second restore. DNS names it while its port is closed.
cluster imap smtp-inbound latency=20ms outside=yes round-trip=200 seed=1799530066168
host mail-1 region=b store=a zone=b2
host mail-2 region=b store=a zone=b1
host mail-3 region=b store=a zone=b2
host mail-4 region=c store=a zone=c1
host mail-5 region=a store=a zone=a2
host mail-6 region=a store=a zone=a2
host mail-7 region=a store=a zone=a1
0s defer-mail mail-1 mail-5 for=23s how=greylist
8s maintain mail-1 mail-5 bake=5s deadline=36s how=allow-stop max=3 queue=move takes=13s
13s vanish for=39s how=work-goes-on
14s restore after=23s
27s resume how=other-user
36s kill-host mail-4 mail-5 for=28s
38s cut-link mail-4 for=34s member=m3
39s kill-host mail-5 mail-7 for=15s
48s fail-unseen mail-4 for=45s how=by-work
1m3s restore after=12s
expect cause NODE_UNCONFIRMED
breaks clients/closed/dns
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
      shrink_after: 12s
  - name: rest
    services: [smtp-inbound]
    all: true
services:
  - name: imap
    floor: 2
    floors:
      - min: 1
        per: zone
    drain_timeout: 10s
  - name: smtp-inbound
    floor: 1
    drain_timeout: 13s
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 49s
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
