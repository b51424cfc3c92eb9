# A host is switched off for its removal during its maintenance, beside other faults. It has served for less than
# the bake.
breaks work/short-bake/maintenance
cluster imap jmap webdav smtp-inbound smtp-outbound latency=20ms outside=yes round-trip=200 seed=1799103887014
host mail-1 region=a store=a zone=a2
host mail-2 region=b store=a zone=b1
host mail-3 region=c store=a zone=c1
host mail-4 region=b store=a zone=b1
host mail-5 region=c store=a zone=c2
host mail-6 late=yes region=a store=a zone=a1
host mail-7 late=yes region=a store=a zone=a2
38s ban-balancer mail-2 for=14s
44s cut-link mail-3 for=35s member=m1
1m4s cut-link mail-2 for=26s member=m3
1m6s apply t2
1m8s drain mail-2 mail-4 for=27s
1m9s join mail-6 for=19s how=ready
1m11s power-off mail-3 mail-5 for=14s
1m12s join mail-7 for=47s how=other-store
1m40s maintain mail-1 mail-2 bake=5s deadline=24s how=restart max=3 queue=wait takes=14s
1m44s remove mail-1 for=48s how=drained
1m49s fail-unseen mail-2 for=15s how=now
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
services:
  - name: imap
    drain_timeout: 13s
  - name: jmap
    floor: 1
    drain_timeout: 14s
  - name: webdav
    drain_timeout: 11s
  - name: smtp-inbound
    drain_timeout: 15s
  - name: smtp-outbound
    floor: 1
    drain_timeout: 10s
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 26s
  return_after: 5s
  safe_mode_max: 1m
  repair: approve
  rebalance: auto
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
services:
  - name: imap
    drain_timeout: 15s
  - name: jmap
    floor: 2
    drain_timeout: 15s
  - name: webdav
    floor: 1
    drain_timeout: 10s
  - name: smtp-inbound
    drain_timeout: 6s
  - name: smtp-outbound
    drain_timeout: 5s
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 33s
  return_after: 5s
  safe_mode_max: 1m
  repair: approve
  rebalance: auto
  drain_delay: 5s
dns:
  zone: cluster.test
  ttl: 2s
  records:
    - name: _acme-challenge.imap
      type: CNAME
      value: t2.acme.test.
