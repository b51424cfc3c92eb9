# Three hosts with clients and a drained one lose their power. The drained one returns last. It had no clients, but
# that says nothing about the time in which the others were silent.
# Not every seed leads to safe mode. From schema 6, port tests would end the doubt.
cluster imap smtp-inbound schema=5 round-trip=200 seed=3 watchdog=later
host mail-1 region=b store=a zone=b2
host mail-2 region=a store=a zone=a1
host mail-3 region=b store=a zone=b2
host mail-4 region=c store=a zone=c1
host mail-5 region=a store=a zone=a1
host mail-6 region=a store=a zone=a1
25s fail-sender mail-5 mail-6 for=44s how=ptr
30s drain mail-1 mail-6 for=50s
33s fail-sender mail-1 for=34s how=spf
36s fail-sender mail-1 mail-2 for=20s how=ptr
41s drain mail-3 mail-4 for=57s
44s fail-sender mail-5 mail-6 for=58s how=ptr
44s power-off mail-1 mail-5 mail-6 for=27s
45s power-off mail-2 for=29s
53s drain mail-6 for=14s
57s power-off mail-1 for=31s
1m0s apply t2
1m0s fail-sender mail-1 mail-2 mail-5 for=42s how=ptr-and-dns
1m16s power-off mail-6 for=19s
expect event safe_mode.entered
expect effect EFFECT_UNKNOWN from=55s until=70s
-- t1 --
name: t1
pools:
  - name: all
    services: [imap, smtp-inbound]
    all: true
services:
  - name: imap
    floor: 2
    floors:
      - min: 1
        per: region
    drain_timeout: 5s
  - name: smtp-inbound
    drain_timeout: 13s
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 33s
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
-- t2 --
name: t2
pools:
  - name: all
    services: [imap, smtp-inbound]
    all: true
services:
  - name: imap
    floor: 2
    drain_timeout: 14s
  - name: smtp-inbound
    floor: 3
    drain_timeout: 8s
policy:
  max_moving: 50%
  down_after: 10s
  replace_after: 55s
  return_after: 5s
  safe_mode_max: 1m
  drain_delay: 8s
dns:
  zone: cluster.test
  ttl: 2s
  records:
    - name: _acme-challenge.imap
      type: CNAME
      value: t2.acme.test.
