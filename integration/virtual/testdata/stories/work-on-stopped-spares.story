# Nothing can be tried on stopped spares. The maintenance says so, and finishes.
# The check of mail-1 has failed long before, which says nothing about the work.
cluster imap seed=1
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1
host mail-4 region=a zone=a1
1s lose-store mail-1 for=40s
15s drain mail-1 for=40s
70s maintain mail-1 mail-4 max=1 bake=10s deadline=1m takes=5s
expect reason BAKE_TESTS_NOTHING mail-1
expect reason BAKE_TESTS_NOTHING mail-4
expect event maintenance.done until=130s
-- t1 --
{name: t1, pools: [{name: all, services: [imap], count: 2}], services: [{name: imap, drain_timeout: 5s}]}
