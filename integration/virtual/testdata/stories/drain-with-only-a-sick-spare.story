# The only spare cannot reach its store. The floor allows the drain, so it does not wait for ever.
cluster imap seed=1
host mail-1 region=a zone=a1 store=a
host mail-2 region=a zone=a1 store=a
host mail-3 region=a zone=a1 store=a
1s lose-store mail-3 for=70s
5s drain mail-1 for=60s
expect reason SERVICE_CHECK_FAILS mail-3
expect event node.drained mail-1 until=60s
-- t1 --
name: t1
pools: [{name: read, services: [imap], count: 2}]
services: [{name: imap, floor: 1, drain_timeout: 5s}]
