# mail-1 is down, and returns with an agent that the members refuse. Roster cannot know what runs there. So status
# names the agent, and blames no daemon.
cluster imap seed=1
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
1s kill-agent mail-1 for=4m
40s old-agent mail-1 for=2m
expect reason AGENT_REFUSED mail-1 from=1m until=2m
expect never reason SERVICE_STARTING mail-1 until=3m
expect never reason SERVICE_NOT_READY mail-1 until=3m
expect never incident fault DAEMON_FAILS
-- t1 --
{name: t1, pools: [{name: all, services: [imap], all: true}], dns: {zone: cluster.test, ttl: 2s}}
