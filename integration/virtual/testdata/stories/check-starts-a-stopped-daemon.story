# The operator's check starts a daemon that does not run. The agents stop it again, and say so. The spare
# and the drained node stay stopped, also after a restart of their agents.
cluster imap seed=1 watchdog=now
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1 late=yes
1s join mail-3
20s drain mail-1 for=70s
50s restart-agent mail-1 mail-3
expect stray mail-3 imap
expect reason AGENT_WARNS mail-3
expect always host mail-3 imap closed from=10s until=85s
expect always host mail-1 imap closed from=45s until=85s
expect always status ok from=10s until=19s
expect never failures
-- t1 --
{name: t1, pools: [{name: read, services: [imap], count: 1}], services: [{name: imap, floor: 1, drain_timeout: 5s}]}
