# A drained node matches a pool that has never had a node. Its drain causes no outage of that pool's service.
cluster imap jmap webdav smtp-inbound smtp-outbound latency=1ms round-trip=200 seed=1799530066431 users=fence
host mail-1 member=m3 region=a store=a zone=a1
host mail-2 region=b store=a zone=b2
host mail-3 region=c store=a zone=c1
host mail-4 member=m1 region=a store=a zone=a1
host mail-5 member=m2 region=c store=a zone=c2
23s break-starts mail-1 mail-5 for=54s how=crash-and-exit service=imap
24s break-starts mail-1 mail-3 mail-5 for=36s how=exit service=jmap
25s drain mail-3 mail-5 for=42s
28s apply t3
37s hang-store mail-1 mail-3 for=59s
44s break-starts mail-1 mail-2 mail-4 mail-5 for=46s how=exit service=smtp-outbound
47s hold-secondary for=32s
48s apply t2
expect cause INCIDENT_DRAIN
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
    drain_timeout: 12s
  - name: jmap
    floor: 2
    drain_timeout: 12s
  - name: webdav
    drain_timeout: 6s
  - name: smtp-inbound
    floor: 2
    drain_timeout: 6s
  - name: smtp-outbound
    floor: 2
    drain_timeout: 11s
policy:
  max_moving: 50%
  down_after: 10s
  replace_after: 52s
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
  - name: everything
    services: [imap, jmap, webdav, smtp-inbound, smtp-outbound]
    all: true
    users: by-name
services:
  - name: imap
    floor: 2
    drain_timeout: 15s
  - name: jmap
    drain_timeout: 8s
  - name: webdav
    drain_timeout: 11s
  - name: smtp-inbound
    drain_timeout: 5s
  - name: smtp-outbound
    floor: 1
    drain_timeout: 7s
policy:
  max_moving: 100%
  down_after: 10s
  replace_after: 58s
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
  - name: imap
    services: [imap]
    count: 1
    users: by-name
  - name: jmap
    services: [jmap]
    count: 1
  - name: webdav
    services: [webdav]
    count: 1
  - name: mx
    services: [smtp-inbound]
    count: 1
  - name: relay
    services: [smtp-outbound]
    count: 1
services:
  - name: imap
    drain_timeout: 12s
  - name: jmap
    floor: 1
    drain_timeout: 10s
  - name: webdav
    drain_timeout: 12s
  - name: smtp-inbound
    floor: 1
    drain_timeout: 9s
  - name: smtp-outbound
    drain_timeout: 7s
policy:
  max_moving: 100%
  down_after: 10s
  replace_after: 34s
  return_after: 5s
  safe_mode_max: 1m
  drain_delay: 5s
dns:
  zone: cluster.test
  ttl: 2s
  records:
    - name: _acme-challenge.imap
      type: CNAME
      value: t3.acme.test.
