# A repaired node is tried again. Until its first client has worked, status says that some clients may fail.
cluster imap combined=yes patient=yes seed=1
host mail-1 region=a store=a zone=a1
host mail-2 region=a store=a zone=a2
host mail-3 region=a store=a zone=a3
10s fail-sessions mail-1 for=5m
5m12s retry mail-1
expect clients mail-1 imap haproxy from=5m10s
breaks status/overstated/some-fail
breaks incidents/invented/some-fail
-- t1 --
{name: t1, pools: [{name: a, services: [imap], count: 2, where: {store: a}}]}
