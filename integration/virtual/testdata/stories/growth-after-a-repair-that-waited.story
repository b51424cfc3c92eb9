# A start waits as a repair. When the lost node returns, it is only growth, which needs no approval.
cluster imap webdav round-trip=100 schema=2 seed=1798558979195
host mail-1 region=a store=a zone=a1
host mail-2 region=b store=a zone=b1
host mail-3 region=b store=a zone=b1
host mail-4 region=b store=a zone=b2
host mail-5 region=a store=a zone=a2
host mail-6 region=a store=a zone=a2
host mail-7 region=c store=a zone=c1
host mail-8 late=yes region=c store=a zone=c1
45s cut-host mail-2 for=25s
45s join mail-8 for=36s how=ready
48s load for=49s total=400
58s load for=47s total=500
expect reason POLICY_NEEDS_APPROVAL from=50s until=70s
expect never event assignment.start * imap until=69s
expect event assignment.start mail-3 imap from=70s until=85s
expect never event plan.approved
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
    services: [webdav]
    all: true
services:
  - name: imap
    floor: 2
    drain_timeout: 11s
  - name: webdav
    drain_timeout: 7s
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 57s
  return_after: 5s
  safe_mode_max: 1m
  repair: approve
  rebalance: auto
  drain_delay: 8s
dns:
  zone: cluster.test
  ttl: 2s
