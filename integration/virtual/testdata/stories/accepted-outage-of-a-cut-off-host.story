# An agent that is cut off finishes its drain, although the leader has cancelled it. The operator accepted that outage.
cluster imap smtp-inbound round-trip=200 seed=1798747977525 users=manual
host mail-1 region=c store=a zone=c1
host mail-2 region=c store=b zone=c1
host mail-3 region=b store=a zone=b1
31s maintain mail-2 bake=7s deadline=50s how=allow-stop max=1 takes=4s
33s cut-host mail-2 for=56s
34s abort
expect event assignment.undrain mail-2 imap until=45s
expect always host mail-2 imap closed from=65s until=85s
expect always host mail-2 imap works from=100s
-- t1 --
name: t1
pools:
  - name: a
    services: [imap, smtp-inbound]
    count: 1
    where: {store: a}
    users: by-name
  - name: b
    services: [imap, smtp-inbound]
    all: true
    where: {store: b}
    users: by-name
services:
  - name: imap
    drain_timeout: 7s
  - name: smtp-inbound
    floor: 1
    drain_timeout: 15s
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 39s
  return_after: 5s
  safe_mode_max: 1m
  drain_delay: 25s
