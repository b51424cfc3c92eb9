# The restarted agent of the spare knows that receivers refuse it, but reports nothing until the probe
# of its hung imap ends. The sender fails meanwhile. The spare's old result must not let it send.
cluster imap smtp-outbound seed=1 round-trip=20
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
9s hang mail-2 for=30s service=imap
9.7s fail-sender mail-2 for=30s how=ptr
11s kill-host mail-1 for=30s
expect reason SENDER_FAULT mail-2
expect reason NODE_MAY_NOT_SEND until=36s
expect never host mail-2 smtp-outbound works until=39s
-- t1 --
name: t1
pools:
  - {name: out, services: [smtp-outbound], count: 1}
  - {name: box, services: [imap], count: 1}
services: [{name: imap, floor: 1}, {name: smtp-outbound, floor: 1, domains: [example.org]}]
policy: {down_after: 10s, return_after: 5s, drain_delay: 5s}
