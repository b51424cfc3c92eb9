# The first spare cannot reach its store. The drained node serves until the second spare is ready.
cluster imap seed=1
host mail-1 region=a zone=a1 store=a
host mail-2 region=a zone=a1 store=a
host mail-3 region=a zone=a1 store=a
host mail-4 region=a zone=a1 store=a
1s lose-store mail-3 for=90s
5s drain mail-1 for=80s
expect reason SERVICE_CHECK_FAILS mail-3
expect never working imap 1 from=1s until=80s
expect host mail-4 imap works until=30s
expect event node.drained mail-1 until=60s
-- t1 --
name: t1
pools: [{name: read, services: [imap], count: 2}]
services: [{name: imap, floor: 1, drain_timeout: 5s}]
