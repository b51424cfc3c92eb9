# A new agent begins the time limit of its check again. Sick nodes then take clients, since fewer than half are ready.
cluster imap seed=1 round-trip=200
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
host mail-3 region=a zone=a1
2s hang-store mail-1 for=150s
50s hang-store mail-3 for=100s
64s restart-agent mail-3
84s restart-agent mail-3
expect always host mail-1 imap refused from=40s until=100s
expect never reason SERVICE_CHECK_FAILS mail-3 until=100s
expect always clients mail-1 imap gate from=122s until=145s
-- t1 --
{name: t1, pools: [{name: all, services: [imap], all: true}], dns: {zone: cluster.test, ttl: 2s}}
