# The clients of all nodes get nothing done, while their checks pass. Status says so, and no node is closed.
cluster imap combined=yes patient=yes seed=1
host mail-1 region=a store=a zone=a1
host mail-2 region=a store=a zone=a2
10s fail-sessions mail-1 mail-2 for=2m
expect always status floor-broken from=26s until=2m8s
expect never host * imap refused
-- t1 --
{name: t1, pools: [{name: a, services: [imap], all: true}]}
