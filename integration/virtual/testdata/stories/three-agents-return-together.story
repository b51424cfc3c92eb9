# Three agents of nine are away, and return in one moment. Safe mode still names them then, but no client fails.
cluster imap patient=yes round-trip=200 seed=1
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
host mail-3 region=a zone=a3
host mail-4 region=a zone=a4
host mail-5 region=a zone=a5
host mail-6 region=a zone=a6
host mail-7 region=a zone=a7
host mail-8 region=a zone=a8
host mail-9 region=a zone=a9
5s kill-agent mail-1 mail-2 mail-3 for=60s
expect event safe_mode.entered
expect incident fault * EFFECT_UNKNOWN
expect never period EFFECT_MAY_FAIL
-- t1 --
{name: t1, pools: [{name: all, services: [imap], all: true}], dns: {zone: cluster.test, ttl: 2s}}
