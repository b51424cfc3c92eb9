# With `repair: approve`, a drain does not close the last node that works after its peer has died.
cluster imap smtp-inbound round-trip=100 seed=1798850193157 users=manual
host mail-1 region=c store=a zone=c1
host mail-2 region=b store=a zone=b1
host mail-3 region=a store=a zone=a2
2s confirm-off mail-1 for=12s
3s apply t2
1m10s apply t3
expect event assignment.drain mail-2 imap until=10s
expect event node.down mail-1 until=20s
expect event assignment.undrain mail-2 imap until=10s
-- t1 --
name: t1
pools:
  - name: read
    services: [imap]
    count: 2
    users: "off"
  - name: rest
    services: [smtp-inbound]
    all: true
services:
  - name: imap
    floor: 2
    drain_timeout: 13s
  - name: smtp-inbound
    floor: 1
    drain_timeout: 11s
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 23s
  return_after: 5s
  safe_mode_max: 1m
  repair: approve
  rebalance: approve
  drain_delay: 5s
dns:
  zone: cluster.test
  ttl: 2s
  records:
    - name: _acme-challenge.imap
      type: CNAME
      value: t1.acme.test.
-- t2 --
name: t2
pools:
  - name: read
    services: [imap]
    count: 1
  - name: rest
    services: [smtp-inbound]
    count: 1
services:
  - name: imap
    drain_timeout: 9s
  - name: smtp-inbound
    floor: 1
    drain_timeout: 6s
policy:
  max_moving: 50%
  down_after: 10s
  replace_after: 22s
  return_after: 5s
  safe_mode_max: 1m
  repair: approve
  rebalance: approve
  drain_delay: 5s
dns:
  zone: cluster.test
  ttl: 2s
  records:
    - name: _acme-challenge.imap
      type: CNAME
      value: t2.acme.test.
-- t3 --
name: t3
pools:
  - name: read
    services: [imap]
    count: 2
    users: by-name
  - name: rest
    services: [smtp-inbound]
    all: true
services:
  - name: imap
    drain_timeout: 11s
  - name: smtp-inbound
    drain_timeout: 12s
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 29s
  return_after: 5s
  safe_mode_max: 1m
  repair: approve
  rebalance: approve
  drain_delay: 5s
dns:
  zone: cluster.test
  ttl: 2s
  records:
    - name: _acme-challenge.imap
      type: CNAME
      value: t3.acme.test.
