# Two hosts die, and their load makes the checks of the other two fail. Those still serve some clients, so DNS
# must not name only the dead hosts.
cluster imap combined=yes load=300 patient=yes round-trip=200 seed=82
host mail-1 capacity=200 region=a zone=a1
host mail-2 region=a zone=a2
host mail-3 capacity=200 region=a zone=a3
host mail-4 region=a zone=a4
4s load for=2m total=600
30s kill-host mail-1 mail-3 for=100s
expect reason SERVICE_CHECK_FAILS mail-2 from=40s
expect always clients mail-2 imap dns from=45s until=120s
-- t1 --
{name: t1, pools: [{name: a, services: [imap], all: true}], policy: {safe_mode_max: 1m}, dns: {zone: cluster.test, ttl: 2s}}
