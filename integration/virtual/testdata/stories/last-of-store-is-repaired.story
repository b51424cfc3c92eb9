# The check of the only node fails, although users can work. It serves until its replacement is ready.
cluster imap seed=1
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
host mail-3 region=a zone=z3
1s fail-check mail-1 for=90s
expect always reason SERVICE_CHECK_FAILS mail-1 from=8s until=60s
expect clients mail-2 imap until=80s
expect event assignment.stop mail-1 imap
expect never working imap 0
-- t1 --
name: t1
pools: [{name: read, services: [imap], count: 1}]
services: [{name: imap, floor: 1, drain_timeout: 5s}]
policy: {down_after: 10s, replace_after: 20s, safe_mode_max: 1m}
