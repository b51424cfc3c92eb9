# The agents cannot list their queues, so none is kept. One daemon hangs during a delivery.
cluster imap smtp-inbound housekeeping combined=yes latency=1ms round-trip=100 seed=53
host mail-1 region=b store=a zone=b1
host mail-2 region=a store=a zone=a2
host mail-3 region=a store=a zone=a2
host mail-4 region=a store=a zone=a1
host mail-5 region=a store=a zone=a2
4s freeze-host mail-4 for=17s
35s maintain mail-2 mail-3 mail-4 mail-5 bake=2s deadline=26s how=restart max=2 queue=keep takes=10s
43s fail-work for=34s how=disconnect
43s hang mail-3 mail-4 for=22s service=imap
49s freeze-host mail-2 for=31s
50s hang mail-2 mail-3 for=36s service=smtp-inbound
1m8s freeze-host mail-4 for=31s
expect event node.drain mail-3
expect never event maintenance.granted mail-3 until=86s
-- t1 --
name: t1
pools:
  - name: read
    services: [imap]
    count: 2
  - name: rest
    services: [smtp-inbound]
    count: 1
  - name: chores
    services: [housekeeping]
    count: 1
    shared: true
services:
  - name: imap
    drain_timeout: 15s
  - name: smtp-inbound
    drain_timeout: 11s
  - name: housekeeping
    drain_timeout: 5s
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
