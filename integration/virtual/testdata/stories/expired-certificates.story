# An expired certificate gets no clients, and the last valid one waits with its drain. Then all expire, and none closes.
cluster imap seed=2
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
1s expire mail-1 for=150s
50s drain mail-2 for=20s
90s expire mail-2 for=60s
expect never clients mail-1 from=12s until=88s
expect reason LAST_VALID_CERTIFICATE mail-2
expect always host mail-2 imap works until=148s
expect always clients mail-1 imap gate from=102s until=148s
-- t1 --
{name: t1, pools: [{name: all, services: [imap], all: true}], policy: {drain_delay: 5s}}
