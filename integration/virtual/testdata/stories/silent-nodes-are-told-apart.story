# Two hosts die, and two others only lose their agents. In safe mode, DNS keeps exactly the nodes that answer.
cluster imap load=250 patient=yes round-trip=200 seed=1
host mail-1 region=a zone=z1 store=a
host mail-2 region=a zone=z2 store=a
host mail-3 region=a zone=z3 store=a
host mail-4 region=a zone=z4 store=a
host mail-5 region=a zone=z5 store=a
4s power-off mail-1 mail-2 for=60s
4s kill-agent mail-3 mail-4 for=60s
expect event safe_mode.entered
expect never failures imap dns from=15s until=64s
expect always clients mail-3 imap dns until=64s
expect reason PORTS_ANSWER mail-3
expect reason PORTS_UNREACHED mail-1
-- t1 --
{name: t1, pools: [{name: all, services: [imap], all: true}], dns: {zone: cluster.test, ttl: 2s}}
