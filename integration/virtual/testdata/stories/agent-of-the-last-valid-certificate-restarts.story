# The node with the last valid certificate keeps its clients while its agent restarts.
cluster imap webdav round-trip=200 seed=1798752636430
host mail-1 region=a store=a zone=a2
host mail-2 region=a store=a zone=a1
host mail-3 region=c store=a zone=c1
host mail-4 region=a store=a zone=a2
host mail-5 region=a store=a zone=a2
host mail-6 region=a store=a zone=a2
8s expire mail-1 for=39s
32s restart-agent mail-2
expect always host mail-1 imap refused from=18s until=45s
expect always clients mail-2 imap list
expect always host mail-2 imap works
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
      shrink_after: 19s
  - name: rest
    services: [webdav]
    all: true
services:
  - name: imap
    floor: 2
    drain_timeout: 6s
  - name: webdav
    drain_timeout: 12s
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 57s
  return_after: 5s
  safe_mode_max: 1m
  drain_delay: 6s
dns:
  zone: cluster.test
  ttl: 2s
  records:
    - name: _acme-challenge.imap
      type: CNAME
      value: t1.acme.test.
