# A plan that was approved as safe mode ended gains a drain. Its start needs no second approval.
cluster imap smtp-inbound round-trip=200 schema=2 seed=1798696536834
host mail-1 region=c store=a zone=c1
host mail-2 region=a store=a zone=a2
host mail-3 region=a store=a zone=a2
host mail-4 region=b store=a zone=b2
host mail-5 region=c store=a zone=c2
0s power-off mail-2 mail-3 mail-5 for=50s
0s load for=70s total=280
1s approve for=56s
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
      shrink_after: 17s
  - name: rest
    services: [smtp-inbound]
    all: true
services:
  - name: imap
    drain_timeout: 5s
  - name: smtp-inbound
    floor: 1
    drain_timeout: 11s
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 54s
  return_after: 5s
  safe_mode_max: 1m
  repair: approve
  rebalance: approve
  drain_delay: 5s
dns:
  zone: cluster.test
  ttl: 2s
