# A maintenance with --allow-stop may take the last relay.
cluster imap jmap webdav smtp-inbound smtp-outbound patient=yes round-trip=200 seed=1798476341748 users=fence writes=yes
host mail-1 region=a store=a zone=a2
host mail-2 region=b store=a zone=b2
host mail-3 region=c store=a zone=c1
host mail-4 region=a store=a zone=a2
host mail-5 region=c store=a zone=c1
host mail-6 region=b store=a zone=b2
8s cut-link mail-3 for=15s member=m1
24s maintain mail-1 mail-2 mail-3 mail-6 bake=3s deadline=33s how=allow-stop max=3 takes=7s
46s cut-link mail-2 for=56s member=m1
48s maintain mail-1 mail-2 mail-5 bake=7s deadline=29s how=restart max=3 takes=4s
49s defer-mail mail-1 mail-3 mail-5 mail-6 for=46s
expect command mail-6
expect working smtp-outbound 0
expect clients mail-6 smtp-outbound from=140s
-- t1 --
name: t1
pools:
  - name: a-imap
    services: [imap]
    count: 1
    where: {region: a}
    users: by-name
  - name: a-mx
    services: [smtp-inbound]
    count: 1
    where: {region: a}
  - name: b-mailbox
    services: [imap, jmap]
    count: 1
    where: {region: b}
    users: by-name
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
    floor: 2
    drain_timeout: 14s
  - name: jmap
    floor: 2
    drain_timeout: 8s
  - name: webdav
    floor: 1
    drain_timeout: 7s
  - name: smtp-inbound
    floor: 1
    drain_timeout: 13s
  - name: smtp-outbound
    floor: 2
    drain_timeout: 5s
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 1m
  return_after: 5s
  safe_mode_max: 1m
  repair: auto
  rebalance: approve
  drain_delay: 8s
dns:
  zone: cluster.test
  ttl: 2s
  records:
    - name: _acme-challenge.imap
      type: CNAME
      value: t1.acme.test.
