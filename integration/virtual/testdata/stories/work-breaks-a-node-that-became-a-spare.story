# Before schema 5, a spare keeps the slot of mail-1, which the work breaks. It fails when mail-2 drains, and stops.
# A retry ends its backoff. That does not show that it works, so the work must not reach mail-2.
cluster imap seed=1 schema=4
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1
host mail-4 region=a zone=a1
1s maintain mail-1 mail-2 max=1 bake=10s deadline=3m takes=30s
30s lose-store mail-1 for=8m
expect event node.retried mail-1
expect reason CHECK_NOT_REPEATED mail-1 from=510s
expect reason BAKE_TESTS_NOTHING mail-1
expect never command mail-2
-- t1 --
{name: t1, pools: [{name: all, services: [imap], count: 2}], services: [{name: imap, drain_timeout: 5s}]}
