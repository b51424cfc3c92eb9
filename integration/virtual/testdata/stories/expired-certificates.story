# An expired certificate gets no clients, and the last valid one waits with its drain. Then all expire, and none closes.
cluster imap seed=2
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
1s expire mail-1 for=150s
50s drain mail-2 for=20s
90s expire mail-2 for=60s
-- t1 --
{name: t1, pools: [{name: all, services: [imap], all: true}], policy: {drain_delay: 5s}}
