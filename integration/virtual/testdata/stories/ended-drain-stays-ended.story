# A drain ends for a sick member of another pool. The node stays as a stand-in, and does not drain again.
cluster imap jmap webdav smtp-inbound smtp-outbound round-trip=200 seed=1798697480618
host mail-1 region=a store=a zone=a1
host mail-2 region=b store=a zone=b1
host mail-3 region=c store=a zone=c1
host mail-4 region=a store=a zone=a2
host mail-5 region=a store=a zone=a1
host mail-6 region=b store=a zone=b1
host mail-7 region=c store=a zone=c1
18s apply t4
19s pause for=1m0s how=abort
36s apply t2
1m0s lose-store mail-3 mail-5 mail-7 for=55s
expect event assignment.undrain mail-4 webdav from=59s until=72s
expect event assignment.pool mail-4 webdav from=59s until=72s
expect reason STAND_IN_SERVES mail-4 from=59s until=72s
expect always clients mail-4 webdav list from=72s until=110s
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
    floor: 2
    drain_timeout: 6s
  - name: jmap
    floor: 1
    drain_timeout: 10s
  - name: webdav
    drain_timeout: 10s
  - name: smtp-inbound
    floor: 2
    drain_timeout: 5s
  - name: smtp-outbound
    drain_timeout: 14s
policy:
  max_moving: 25%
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
    drain_timeout: 7s
  - name: jmap
    drain_timeout: 14s
  - name: webdav
    floor: 1
    drain_timeout: 14s
  - name: smtp-inbound
    drain_timeout: 9s
  - name: smtp-outbound
    floor: 1
    drain_timeout: 6s
policy:
  max_moving: 50%
  down_after: 10s
  replace_after: 39s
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
-- t4 --
name: t4
pools:
  - name: everything
    services: [imap, jmap, webdav, smtp-inbound, smtp-outbound]
    all: true
services:
  - name: imap
    floor: 3
    drain_timeout: 7s
  - name: jmap
    floor: 2
    drain_timeout: 7s
  - name: webdav
    floor: 3
    drain_timeout: 14s
  - name: smtp-inbound
    floor: 3
    drain_timeout: 9s
  - name: smtp-outbound
    drain_timeout: 7s
policy:
  max_moving: 50%
  down_after: 10s
  replace_after: 53s
  return_after: 5s
  safe_mode_max: 1m
  drain_delay: 5s
dns:
  zone: cluster.test
  ttl: 2s
  records:
    - name: _acme-challenge.imap
      type: CNAME
      value: t4.acme.test.
