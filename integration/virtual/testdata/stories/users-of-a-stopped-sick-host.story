# A repair stops the hung service of a host that still has users. They are offline, and move at once.
cluster imap jmap webdav smtp-inbound smtp-outbound round-trip=100 seed=1798532651544 users=manual
host mail-1 region=a store=a zone=a1
host mail-2 region=b store=a zone=b2
host mail-3 region=c store=a zone=c2
host mail-4 region=c store=a zone=c2
host mail-5 region=c store=a zone=c2
host mail-6 region=b store=a zone=b1
11s maintain mail-1 mail-4 mail-6 bake=1s deadline=22s how=reboot max=1 takes=6s
13s hang mail-4 for=44s service=webdav
25s maintain mail-5 bake=7s deadline=23s how=reboot-some max=3 takes=9s
25s hang mail-4 for=57s service=webdav
29s fail-check mail-1 mail-6 for=10s
40s hang mail-2 mail-4 for=36s service=imap
47s hang mail-2 mail-6 for=28s service=smtp-outbound
50s cut-host mail-1 mail-2 mail-3 mail-4 for=44s
51s hang mail-2 mail-3 for=58s service=imap
1m5s maintain mail-1 mail-3 bake=2s deadline=23s how=allow-stop max=1 takes=3s
expect event node.down mail-3
expect reason USER_HOST_FAILS mail-3 from=94s
expect event assignment.stop mail-3 imap from=94s
-- t1 --
name: t1
pools:
  - name: imap-only
    services: [imap]
    count: 1
    spread: [zone]
    users: by-name
  - name: relay-only
    services: [smtp-outbound]
    count: 1
    where: {region: b}
    stand_in: false
  - name: unified
    services: [imap, jmap, webdav, smtp-inbound, smtp-outbound]
    all: true
    users: by-name
services:
  - name: imap
    floor: 1
    drain_timeout: 10s
  - name: jmap
    floor: 1
    drain_timeout: 12s
  - name: webdav
    floor: 1
    drain_timeout: 13s
  - name: smtp-inbound
    floor: 1
    drain_timeout: 13s
  - name: smtp-outbound
    floor: 2
    drain_timeout: 9s
policy:
  max_moving: 100%
  down_after: 10s
  replace_after: 20s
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
