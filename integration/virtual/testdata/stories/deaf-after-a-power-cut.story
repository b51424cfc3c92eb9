# The store loses its power. Status is not OK until each node has a new process, and no floor breaks for that.
cluster imap combined=yes seed=1 round-trip=200
host mail-1 region=a zone=a1
host mail-2 region=b zone=b1
host mail-3 region=c zone=c1
40s lose-store mail-1 mail-2 mail-3 for=15s
40s deafen mail-1 mail-2 mail-3 for=270s
expect never status ok from=50s until=180s
expect replaced mail-1
expect replaced mail-2
expect replaced mail-3
expect event node.notice mail-1 from=140s
expect never event service.not_ready from=65s
expect always working imap 3 from=65s
expect always status ok from=300s
expect cause DAEMON_FAILS
expect cause OBSERVATION_UNKNOWN
expect step AGENT_WARNS
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, floor: 3, drain_timeout: 5s}]
