# Two freezes of one node end at the same time. Status names them once.
cluster imap smtp-inbound round-trip=200 seed=1798618456568
host mail-1 member=m3 region=a store=a zone=a1
host mail-2 region=a store=a zone=a2
host mail-3 member=m1 region=b store=a zone=b1
host mail-4 member=m2 region=c store=a zone=c2
48s freeze mail-2 for=1m0s how=node service=imap
56s freeze mail-2 for=52s how=node service=smtp-inbound
expect event freeze.created mail-2 from=56s
expect always reason FROZEN from=54s until=105s
expect never reason FROZEN from=115s
-- t1 --
name: t1
pools:
  - name: all
    services: [imap]
    count: 1
services:
  - name: imap
    floor: 1
    drain_timeout: 12s
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 29s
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
