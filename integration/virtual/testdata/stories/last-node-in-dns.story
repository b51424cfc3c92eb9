# mail-5 needs a PROXY header. The last node that DNS can publish must not give up its service.
cluster imap smtp-inbound round-trip=100 seed=3356
host mail-1 region=b store=a zone=b2
host mail-2 region=b store=a zone=b2
host mail-3 region=b store=a zone=b2
host mail-4 region=a store=a zone=a1
host mail-5 region=c store=a zone=c2
35s drain mail-5 for=15s
15s drain mail-3 for=17s
28s maintain mail-1 mail-2 mail-4 bake=3s deadline=36s how=restart max=1 takes=12s
35s vanish for=12s how=work-ends
65s drain mail-4 mail-5 for=20s
45s claim mail-5 for=43s how=proxy
10s defer-mail mail-4 for=80s
expect reason DNS_LEAVES_OUT mail-5 from=60s until=75s
expect event assignment.start mail-3 imap from=60s until=75s
expect always clients mail-3 smtp-inbound dns from=66s until=85s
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
      shrink_after: 17s
  - name: rest
    services: [smtp-inbound]
    all: true
services:
  - name: imap
    drain_timeout: 15s
  - name: smtp-inbound
    drain_timeout: 8s
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 24s
  return_after: 5s
  safe_mode_max: 1m
  drain_delay: 6s
dns:
  zone: cluster.test
  ttl: 2s
