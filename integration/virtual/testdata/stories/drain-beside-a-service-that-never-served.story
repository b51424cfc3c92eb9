# No node has ever served smtp-outbound. The drain of a node of another pool does not make that an outage.
cluster imap jmap webdav smtp-inbound smtp-outbound housekeeping round-trip=200 seed=33
host mail-1 region=a store=a zone=a1
host mail-2 region=b store=a zone=b1
host mail-3 region=c store=a zone=c2
host mail-4 region=c store=a zone=c1
host mail-5 region=a store=a zone=a2
host mail-6 late=yes region=c store=a zone=c1
21s expire mail-2 mail-3 mail-5 for=34s
26s drain mail-1 for=39s
37s expire mail-1 mail-2 mail-3 mail-4 mail-5 for=27s
37s join mail-6 for=51s how=ready
38s hang-store mail-5 for=57s
42s drain mail-1 for=1m0s
56s expire mail-2 mail-4 for=14s
57s apply t2
1m3s cut-host mail-1 mail-2 mail-3 mail-5 for=42s how=in
1m5s lose-result mail-3 for=59s how=check
1m7s drain mail-3 mail-5 for=23s
1m10s apply t3
expect event node.drain mail-1
-- t1 --
name: t1
pools:
  - name: a-imap
    services: [imap]
    count: 1
    where: {region: a}
  - name: a-mx
    services: [smtp-inbound]
    count: 1
    where: {region: a}
  - name: b-mailbox
    services: [imap, jmap]
    count: 1
    where: {region: b}
  - name: b-relay
    services: [smtp-outbound]
    count: 1
    where: {region: b}
  - name: c-files
    services: [webdav]
    count: 1
    where: {region: c}
  - name: c-jmap
    services: [jmap]
    count: 1
    where: {region: c}
  - name: c-mail
    services: [smtp-inbound, smtp-outbound]
    count: 1
    where: {region: c}
  - name: chores
    services: [housekeeping]
    count: 1
    shared: true
services:
  - name: imap
    drain_timeout: 7s
  - name: jmap
    floor: 1
    drain_timeout: 8s
  - name: webdav
    floor: 1
    drain_timeout: 7s
  - name: smtp-inbound
    floor: 2
    drain_timeout: 7s
  - name: smtp-outbound
    drain_timeout: 10s
  - name: housekeeping
    drain_timeout: 5s
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 37s
  return_after: 5s
  safe_mode_max: 1m
  repair: approve
  rebalance: auto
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
  - name: mailbox
    services: [imap, jmap]
    count: 2
  - name: files
    services: [webdav]
    count: 1
  - name: mail
    services: [smtp-inbound, smtp-outbound]
    count: 1
  - name: chores
    services: [housekeeping]
    count: 1
    shared: true
services:
  - name: imap
    floor: 2
    drain_timeout: 12s
  - name: jmap
    drain_timeout: 7s
  - name: webdav
    floor: 1
    drain_timeout: 6s
  - name: smtp-inbound
    floor: 1
    drain_timeout: 13s
  - name: smtp-outbound
    drain_timeout: 15s
  - name: housekeeping
    drain_timeout: 5s
policy:
  max_moving: 100%
  down_after: 10s
  replace_after: 55s
  return_after: 5s
  safe_mode_max: 1m
  repair: approve
  rebalance: auto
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
  - name: mailbox
    services: [imap, jmap]
    count: 3
  - name: files
    services: [webdav]
    count: 1
  - name: mail
    services: [smtp-inbound, smtp-outbound]
    count: 1
  - name: chores
    services: [housekeeping]
    count: 1
    shared: true
services:
  - name: imap
    floor: 2
    drain_timeout: 8s
  - name: jmap
    floor: 3
    drain_timeout: 13s
  - name: webdav
    floor: 1
    drain_timeout: 13s
  - name: smtp-inbound
    drain_timeout: 11s
  - name: smtp-outbound
    drain_timeout: 8s
  - name: housekeeping
    drain_timeout: 5s
policy:
  max_moving: 100%
  down_after: 10s
  replace_after: 43s
  return_after: 5s
  safe_mode_max: 1m
  repair: approve
  rebalance: auto
  drain_delay: 6s
dns:
  zone: cluster.test
  ttl: 2s
  records:
    - name: _acme-challenge.imap
      type: CNAME
      value: t3.acme.test.
