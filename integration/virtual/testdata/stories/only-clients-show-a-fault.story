# All checks of mail-1 pass, but its clients get nothing done. It is closed, and a spare stands in. After each pause,
# a few clients try it again. The stand-in stays until the operator has repaired it.
cluster imap combined=yes patient=yes seed=1
host mail-1 region=a store=a zone=a1
host mail-2 region=a store=a zone=a2
host mail-3 region=a store=a zone=a3
10s fail-sessions mail-1 for=5m
5m12s retry mail-1
expect always host mail-1 imap refused from=26s until=50s
expect host mail-1 imap sick from=50s
expect always clients mail-3 imap haproxy from=40s until=5m10s
expect clients mail-1 imap haproxy from=5m10s
-- t1 --
{name: t1, pools: [{name: a, services: [imap], count: 2, where: {store: a}}]}
