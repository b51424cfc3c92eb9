# A topology adds a service while a node is drained. That node has never served it, so status reports no outage.
cluster imap webdav round-trip=200 seed=1799530066035 sessions=300 via=dns
host mail-1 region=a store=a zone=a2
host mail-2 empty=yes region=a store=a zone=a2
host mail-3 region=a store=a zone=a1
host mail-4 region=b store=a zone=b1
54s maintain mail-3 bake=8s deadline=28s how=restart max=3 takes=9s
57s freeze mail-2 for=36s how=all service=webdav
1m0s maintain mail-1 mail-2 mail-3 mail-4 bake=2s deadline=32s how=reboot max=1 takes=12s
1m4s vanish for=24s how=work-goes-on
1m12s vanish for=30s how=work-goes-on
1m18s canary t4
1m20s freeze mail-2 for=14s how=service service=imap
1m21s pause for=39s how=abort
1m22s resume how=other-user
1m24s apply t2
1m27s pause for=24s how=abort
1m28s resume how=other-user
1m37s canary t3
1m39s pause for=11s how=abort
1m54s freeze mail-2 for=56s how=service service=imap
expect cause INCIDENT_MAINTENANCE
-- t1 --
name: t1
pools:
  - name: all
    services: [imap]
    all: true
services:
  - name: imap
    drain_timeout: 9s
    drain_idle: 9s
    rebalance_sessions: true
policy:
  max_moving: 100%
  down_after: 10s
  replace_after: 27s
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
-- t2 --
name: t2
pools:
  - name: all
    services: [imap]
    all: true
services:
  - name: imap
    drain_timeout: 12s
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 48s
  return_after: 5s
  safe_mode_max: 1m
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
  - name: all
    services: [imap]
    count: 4
services:
  - name: imap
    floors:
      - min: 1
        per: zone
    drain_timeout: 12s
    drain_idle: 12s
    rebalance_sessions: true
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 20s
  return_after: 5s
  safe_mode_max: 1m
  rollout:
    canary: 1
    bake: 48s
    on_fail: revert
  drain_delay: 5s
dns:
  zone: cluster.test
  ttl: 2s
  records:
    - name: _acme-challenge.imap
      type: CNAME
      value: t3.acme.test.
-- t4 --
name: t4
pools:
  - name: all
    services: [imap, webdav]
    all: true
services:
  - name: imap
    drain_timeout: 11s
    drain_idle: 10s
    rebalance_sessions: true
  - name: webdav
    floor: 1
    drain_timeout: 6s
policy:
  max_moving: 50%
  down_after: 10s
  replace_after: 43s
  return_after: 5s
  safe_mode_max: 1m
  rollout:
    canary: 1
    bake: 47s
    on_fail: pause
  drain_delay: 5s
dns:
  zone: cluster.test
  ttl: 2s
  records:
    - name: _acme-challenge.imap
      type: CNAME
      value: t4.acme.test.
