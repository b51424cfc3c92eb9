# The only node of one store reboots, and its daemon starts slowly. Status is more than degraded meanwhile.
cluster imap patient=yes round-trip=200 seed=86
host mail-1 region=a start=30s store=a zone=a1
host mail-2 region=a store=b zone=a2
8s kill-host mail-1 for=8s
expect always status floor-broken from=20s until=45s
-- t1 --
{name: t1, pools: [{name: a, services: [imap], count: 1, where: {store: a}}, {name: b, services: [imap], count: 1, where: {store: b}}]}
