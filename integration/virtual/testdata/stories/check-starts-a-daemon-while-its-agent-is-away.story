# The check of a new spare starts its daemon in the background. The agent ends before the daemon comes up.
# The next agent stops it.
cluster imap seed=1 watchdog=later
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1 late=yes
10s join mail-2
12s kill-agent mail-2 for=20s
70s cordon mail-2
expect stray mail-2 imap from=12s until=32s
expect host mail-2 imap works from=12s until=32s
expect always host mail-2 imap closed from=40s
expect reason AGENT_WARNS mail-2 from=32s
-- t1 --
{name: t1, pools: [{name: read, services: [imap], count: 1}], services: [{name: imap, floor: 1, drain_timeout: 5s}]}
