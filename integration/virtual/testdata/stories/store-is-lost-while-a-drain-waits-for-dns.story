# mail-4 loses its store as its drain begins. Its gate must not wait for a silent secondary.
cluster imap smtp-inbound round-trip=200 seed=1798450390644
host mail-1 region=b store=a zone=b1
host mail-2 member=m2 region=c store=a zone=c2
host mail-3 member=m1 region=b store=a zone=b2
host mail-4 region=b store=a zone=b2
host mail-5 region=a store=a zone=a2
host mail-6 member=m3 region=b store=a zone=b2
18s lose-store mail-2 mail-3 for=28s
42s hold-secondary for=12s
44s hold-secondary for=53s
48s apply t2
50s lose-store mail-3 mail-4 mail-5 mail-6 for=50s
expect event assignment.drain mail-4 imap from=42s until=50s
expect reason DNS_SECONDARY_UNKNOWN until=68s
expect always host mail-4 imap refused from=56s until=68s
-- t1 --
name: t1
pools:
  - name: all
    services: [imap, smtp-inbound]
    count: 4
services:
  - name: imap
    drain_timeout: 6s
  - name: smtp-inbound
    drain_timeout: 9s
policy:
  max_moving: 50%
  down_after: 10s
  replace_after: 54s
  return_after: 5s
  safe_mode_max: 1m
  repair: approve
  rebalance: auto
  drain_delay: 8s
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
  - name: all
    services: [imap, smtp-inbound]
    count: 1
services:
  - name: imap
    drain_timeout: 10s
  - name: smtp-inbound
    drain_timeout: 5s
policy:
  max_moving: 100%
  down_after: 10s
  replace_after: 20s
  return_after: 5s
  safe_mode_max: 1m
  repair: approve
  rebalance: auto
  drain_delay: 8s
dns:
  zone: cluster.test
  ttl: 2s
  records:
    - name: _acme-challenge.imap
      type: CNAME
      value: t2.acme.test.
