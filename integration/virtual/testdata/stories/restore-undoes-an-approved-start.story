# Two hosts lose power as their approved starts begin. After a restore they return without imap, and
# the pool shrinks. The old approval must not start imap there a second time.
cluster imap smtp-outbound latency=1ms round-trip=100 seed=1798874067001 users=fence
host mail-1 region=a store=a zone=a1
host mail-2 region=c store=a zone=c1
host mail-3 region=b store=a zone=b1
host mail-4 region=b store=a zone=b1
host mail-5 region=b store=a zone=b2
0s power-off mail-1 for=36s
11s approve for=53s
43s apply t2
44s load for=24s total=400
45s fail-sender mail-1 for=45s how=spf
57s power-off mail-2 mail-4 for=1m0s
1m0s restore after=6s
expect event plan.approved until=60s
expect event pool.shrinks from=116s
expect never event assignment.start * imap from=116s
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
      shrink_after: 13s
    users: by-name
  - name: rest
    services: [smtp-outbound]
    all: true
services:
  - name: imap
    floor: 1
    floors:
      - min: 1
        where: {region: b}
    drain_timeout: 13s
  - name: smtp-outbound
    floor: 1
    drain_timeout: 8s
    domains: [example.org]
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
    scale:
      metric: logins
      target: 100
      min: 2
      max: 5
      shrink_after: 16s
    users: by-name
  - name: rest
    services: [smtp-outbound]
    all: true
services:
  - name: imap
    drain_timeout: 11s
  - name: smtp-outbound
    floor: 1
    drain_timeout: 10s
    domains: [example.org]
policy:
  max_moving: 100%
  down_after: 10s
  replace_after: 1m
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
