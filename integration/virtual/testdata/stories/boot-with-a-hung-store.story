# mail-4 boots while its store hangs. Its first check ends after 30 s. It is then sick, and gets
# clients, since fewer than half of the nodes are ready.
cluster imap webdav round-trip=100 seed=1798503976163
host mail-1 region=a store=a zone=a1
host mail-2 region=b store=a zone=b2
host mail-3 region=c store=a zone=c1
host mail-4 region=a store=a zone=a1
host mail-5 region=a store=a zone=a1
10s power-off mail-4 for=35s
13s power-off mail-2 mail-3 mail-5 for=21s
33s hang-store mail-2 mail-4 mail-5 for=47s
33s power-off mail-1 mail-3 mail-4 for=15s
33s power-off mail-2 mail-4 for=48s
46s hang-store mail-2 for=58s
1m1s power-off mail-2 mail-4 for=29s
1m7s power-off mail-2 mail-5 for=34s
1m8s hang-store mail-1 mail-4 mail-5 for=70s
expect always host mail-4 imap refused from=97s until=110s
expect reason SERVICE_CHECK_FAILS mail-4 from=110s until=130s
expect always clients mail-4 imap gate from=130s until=136s
-- t1 --
name: t1
pools:
  - name: all
    services: [imap, webdav]
    all: true
services:
  - name: imap
    floor: 2
    drain_timeout: 9s
  - name: webdav
    floor: 2
    drain_timeout: 9s
policy:
  max_moving: 50%
  down_after: 10s
  replace_after: 21s
  return_after: 5s
  safe_mode_max: 1m
  drain_delay: 8s
