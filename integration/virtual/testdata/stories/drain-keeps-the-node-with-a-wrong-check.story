# One node has lost its store, and the check of the other is wrong. A drain does not take the one that works.
cluster imap seed=1
host mail-1 region=a zone=a1 store=a
host mail-2 region=a zone=a2 store=a
host mail-3 region=a zone=a1 store=a
host mail-4 region=a zone=a2 store=a
host mail-5 region=a zone=a1 store=a
host mail-6 region=a zone=a2 store=a
host mail-7 region=a zone=a1 store=a
1s lose-store mail-1 for=80s
1s fail-check mail-2 for=80s
50s drain mail-2 for=20s
expect always reason SERVICE_CHECK_FAILS mail-2 from=10s until=75s
expect reason SICK_NODES_NEED_IT mail-2
expect always host mail-2 imap works from=10s until=80s
-- t1 --
name: t1
pools: [{name: read, services: [imap], all: true, nodes: [mail-1, mail-2]}]
policy: {down_after: 10s, return_after: 5s, drain_delay: 6s, repair: approve}
