# mail-2 hangs, and mail-1 gets no answers from the members. Once it counts as down, it says nothing about
# the check of mail-2, which stays closed.
cluster imap smtp-inbound latency=1ms round-trip=200 schema=5 seed=1798874067026
host mail-1 region=a store=a zone=a2
host mail-2 region=b store=a zone=b1
host mail-3 region=a store=a zone=a2
host mail-4 region=a store=a zone=a1
host mail-5 region=a store=a zone=a1
30s hang mail-2 for=36s service=imap
45s cut-host mail-1 for=22s how=in
expect never clients mail-2 imap list from=42s until=65s
expect event node.down mail-1 from=55s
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
      shrink_after: 11s
  - name: rest
    services: [smtp-inbound]
    all: true
services:
  - name: imap
    floor: 2
    drain_timeout: 8s
  - name: smtp-inbound
    floor: 1
    drain_timeout: 15s
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 44s
  return_after: 5s
  safe_mode_max: 1m
  drain_delay: 0s
dns:
  zone: cluster.test
  ttl: 2s
  records:
    - name: _acme-challenge.imap
      type: CNAME
      value: t1.acme.test.
