# Three hosts are dead, and safe mode is on. Other nodes are removed, so the dead ones get new witnesses. The old
# results stay, and so they do not return to DNS.
cluster imap smtp-outbound latency=1ms patient=yes round-trip=200 seed=1799530066257 users=manual
host mail-1 region=a store=a zone=a1
host mail-2 region=a store=a zone=a2
host mail-3 region=a store=a zone=a1
host mail-4 region=a store=a zone=a1
host mail-5 region=a store=a zone=a1
host mail-6 region=c store=a zone=c1
host mail-7 late=yes region=b store=a zone=b1
host mail-8 late=yes region=c store=a zone=c2
host mail-9 late=yes region=a store=a zone=a1
12s join mail-7 for=1m0s how=half-built
13s load for=33s total=500
21s join mail-9 for=32s how=ready
27s join mail-8 for=51s how=half-built
33s fail-sender mail-2 mail-3 mail-5 mail-6 for=25s how=spf
35s fail-sender mail-2 mail-3 mail-4 for=28s how=ptr
35s lose-store mail-1 mail-3 mail-5 mail-6 for=12s
42s load for=27s total=400
49s power-off mail-2 mail-3 mail-4 for=38s
57s drain mail-1 for=1m0s
1m9s load for=51s total=500
expect never clients mail-3 smtp-outbound dns from=60s until=86s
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
      shrink_after: 10s
    users: by-name
  - name: rest
    services: [smtp-outbound]
    all: true
services:
  - name: imap
    floor: 2
    drain_timeout: 12s
  - name: smtp-outbound
    drain_timeout: 11s
    domains: [example.org]
policy:
  max_moving: 100%
  down_after: 10s
  replace_after: 32s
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
