# Failed checks cause safe mode, and then a host dies. While the checks pass again one by one, that host gets no clients.
cluster imap jmap webdav smtp-inbound smtp-outbound latency=5ms round-trip=200 seed=6 users=manual
host mail-1 region=a store=a zone=a2
host mail-2 region=b store=a zone=b2
host mail-3 region=c store=a zone=c2
host mail-4 region=a store=a zone=a1
host mail-5 region=b store=a zone=b2
host mail-6 region=a store=a zone=a1
host mail-7 region=c store=a zone=c2
host mail-8 late=yes region=a store=a zone=a2
6s defer-mail mail-2 mail-3 mail-5 for=53s how=greylist
14s maintain mail-2 mail-3 mail-5 bake=8s deadline=23s how=restart max=1 queue=wait takes=4s
30s join mail-8 for=21s how=other-store
30s lose-store mail-2 mail-5 mail-6 mail-7 for=43s
45s confirm-off mail-3 for=12s
expect event safe_mode.entered
expect event node.down mail-3
-- t1 --
name: t1
pools:
  - name: imap
    services: [imap]
    count: 1
    users: by-name
  - name: jmap
    services: [jmap]
    count: 1
  - name: webdav
    services: [webdav]
    count: 1
  - name: mx
    services: [smtp-inbound]
    count: 2
  - name: relay
    services: [smtp-outbound]
    count: 1
services:
  - name: imap
    drain_timeout: 6s
  - name: jmap
    drain_timeout: 13s
  - name: webdav
    floor: 1
    drain_timeout: 11s
  - name: smtp-inbound
    floor: 1
    drain_timeout: 13s
  - name: smtp-outbound
    floor: 1
    drain_timeout: 8s
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 23s
  return_after: 5s
  safe_mode_max: 1m
  drain_delay: 8s
dns:
  zone: cluster.test
  ttl: 2s
  records:
    - name: _acme-challenge.imap
      type: CNAME
      value: t1.acme.test.
