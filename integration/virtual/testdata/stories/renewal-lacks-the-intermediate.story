# A renewal leaves out the intermediate certificate on mail-1. A restarted agent still knows that its chain
# once verified. The last whole chain waits with its drain. Then both are broken, and none closes.
cluster imap seed=2
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
5s expire mail-1 how=chain for=146s
25s restart-agent mail-1
50s drain mail-2 for=20s
90s expire mail-2 how=chain for=60s
expect reason MAIL_CERTIFICATE_FILE mail-1
expect never clients mail-1 from=16s until=24s
expect never clients mail-1 from=40s until=88s
expect reason LAST_VALID_CERTIFICATE mail-2
expect always clients mail-1 imap gate from=102s until=148s
-- t1 --
{name: t1, pools: [{name: all, services: [imap], all: true}], policy: {drain_delay: 5s}}
