# The only node with webdav gets a PROXY header while another one returns from its drain.
cluster imap webdav round-trip=200 seed=1 writes=yes
host mail-1 region=b store=a zone=b2
host mail-2 member=m1 region=c store=a zone=c1
host mail-3 region=b store=a zone=b2
host mail-4 member=m3 region=c store=a zone=c2
host mail-5 member=m2 region=a store=a zone=a2
26s load for=32s total=400
40s maintain mail-1 mail-2 mail-3 mail-4 bake=1s deadline=24s how=command max=2 takes=6s
46s claim mail-5 for=42s how=proxy
46s fail-work for=44s how=exit
51s drain mail-1 mail-5 for=51s
expect reason DNS_LEAVES_OUT mail-5
expect event assignment.undrain mail-4 webdav from=40s until=55s
expect never working webdav 0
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
    floor: 1
    drain_timeout: 8s
  - name: webdav
    drain_timeout: 7s
policy:
  max_moving: 100%
  down_after: 10s
  replace_after: 43s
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
