# All checks fail, so sick nodes get clients. One returns to DNS when the operator turns off its PROXY header.
cluster imap smtp-inbound round-trip=200 seed=1798613515301
host mail-1 region=c store=a zone=c1
host mail-2 region=a store=a zone=a1
host mail-3 region=b store=a zone=b1
host mail-4 region=c store=a zone=c2
host mail-5 region=b store=a zone=b2
host mail-6 region=b store=a zone=b2
50s fail-check mail-1 for=56s
51s lose-store mail-2 for=52s
1m8s claim mail-2 for=19s how=proxy
expect always clients mail-2 imap list from=60s until=90s
expect never clients mail-2 imap dns from=77s until=86s
expect always host mail-2 imap sick from=87s until=100s
expect always clients mail-2 imap dns from=96s until=100s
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
      shrink_after: 22s
  - name: rest
    services: [smtp-inbound]
    all: true
    stand_in: false
services:
  - name: imap
    drain_timeout: 6s
  - name: smtp-inbound
    floor: 1
    drain_timeout: 6s
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 56s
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
