# A freeze holds a drain in its delay, and the other nodes fail. The port stays open when the freeze ends.
cluster imap jmap webdav smtp-inbound smtp-outbound round-trip=100 seed=1798686134407 writes=yes
host mail-1 region=a store=a zone=a2
host mail-2 region=b store=a zone=b2
host mail-3 region=c store=a zone=c1
host mail-4 region=c store=a zone=c1
host mail-5 region=a store=a zone=a1
host mail-6 region=a store=a zone=a2
2s switch-off mail-1 mail-5 mail-6 for=35s
31s freeze mail-1 for=46s how=all service=imap
40s hang-store mail-2 mail-3 mail-4 for=50s
expect event assignment.drain mail-6 imap until=31s
expect reason SERVICE_CHECK_FAILS mail-2 until=77s
expect event assignment.undrain mail-6 imap from=76s until=85s
expect always host mail-6 imap works from=12s
-- t1 --
name: t1
pools:
  - name: imap
    services: [imap]
    count: 1
  - name: jmap
    services: [jmap]
    count: 1
  - name: webdav
    services: [webdav]
    count: 1
  - name: mx
    services: [smtp-inbound]
    count: 1
  - name: relay
    services: [smtp-outbound]
    count: 1
services:
  - name: imap
    floor: 1
    drain_timeout: 6s
  - name: jmap
    floor: 1
    drain_timeout: 7s
  - name: webdav
    drain_timeout: 13s
  - name: smtp-inbound
    floor: 1
    drain_timeout: 6s
  - name: smtp-outbound
    floor: 1
    drain_timeout: 11s
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 38s
  return_after: 5s
  safe_mode_max: 1m
  repair: approve
  rebalance: approve
  drain_delay: 6s
dns:
  zone: cluster.test
  ttl: 2s
  records:
    - name: _acme-challenge.imap
      type: CNAME
      value: t1.acme.test.
