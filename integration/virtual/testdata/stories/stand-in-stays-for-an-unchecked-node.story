# The agent of mail-4 ends before it notices that its store hangs. The next one reports the old verdict until its
# first check ends. The stand-in stays until then, although return_after is shorter.
cluster imap jmap webdav smtp-inbound smtp-outbound round-trip=200 seed=1798511187009
host mail-1 region=a store=a zone=a2
host mail-2 region=b store=a zone=b1
host mail-3 region=c store=a zone=c1
host mail-4 region=b store=a zone=b2
host mail-5 region=a store=a zone=a1
host mail-6 region=a store=a zone=a1
host mail-7 region=a store=a zone=a2
31s hang-store mail-1 mail-2 mail-3 for=52s
35s hang-store mail-4 for=56s
47s kill-agent mail-1 mail-4 for=32s
expect event assignment.stand_in * webdav until=79s
expect event node.up mail-4 from=79s until=88s
expect never event assignment.drain mail-6 webdav until=90s
expect event assignment.drain mail-6 webdav from=91s
expect event assignment.returned * webdav from=91s
-- t1 --
name: t1
pools:
  - name: imap
    services: [imap]
    weight: 4
  - name: web
    services: [jmap, webdav]
    weight: 2
  - name: mail
    services: [smtp-inbound, smtp-outbound]
    weight: 4
services:
  - name: imap
    floor: 1
    drain_timeout: 10s
  - name: jmap
    drain_timeout: 6s
  - name: webdav
    floor: 1
    drain_timeout: 15s
  - name: smtp-inbound
    floor: 1
    drain_timeout: 11s
  - name: smtp-outbound
    drain_timeout: 13s
policy:
  max_moving: 50%
  down_after: 10s
  replace_after: 50s
  return_after: 5s
  safe_mode_max: 1m
  drain_delay: 8s
dns:
  zone: cluster.test
  ttl: 2s
  records:
    - name: _acme-challenge.imap
      type: CNAME
      value: t1.acme.test.
