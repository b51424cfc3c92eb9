# Dovecot crashes while it drains. It then runs only until its users have left.
cluster imap webdav round-trip=200 seed=1798510831249 users=fence
host mail-1 region=b store=a zone=b2
host mail-2 region=a store=a zone=a1
host mail-3 region=a store=a zone=a2
host mail-4 region=a store=a zone=a1
host mail-5 region=c store=a zone=c1
19s maintain mail-1 mail-5 bake=1s deadline=27s how=command max=3 takes=8s
37s break-starts mail-1 mail-3 mail-4 for=13s how=crash-and-mute service=imap
38s apply t2
38s expire mail-2 for=42s
expect event assignment.drain mail-1 imap until=36s
expect users mail-1 from=37s
expect never clients mail-1 imap from=37s until=62s
expect event node.drained mail-1 from=37s until=65s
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
      shrink_after: 18s
    users: by-domain
  - name: rest
    services: [webdav]
    all: true
services:
  - name: imap
    drain_timeout: 6s
  - name: webdav
    floor: 1
    drain_timeout: 6s
policy:
  max_moving: 50%
  down_after: 10s
  replace_after: 43s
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
      shrink_after: 25s
    users: by-name
  - name: rest
    services: [webdav]
    all: true
services:
  - name: imap
    floor: 1
    drain_timeout: 8s
  - name: webdav
    floor: 1
    drain_timeout: 14s
policy:
  max_moving: 50%
  down_after: 10s
  replace_after: 56s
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
      value: t2.acme.test.
-- t3 --
name: t3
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
    services: [webdav]
    all: true
services:
  - name: imap
    floor: 2
    drain_timeout: 14s
  - name: webdav
    floor: 1
    drain_timeout: 10s
policy:
  max_moving: 100%
  down_after: 10s
  replace_after: 53s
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
      value: t3.acme.test.
