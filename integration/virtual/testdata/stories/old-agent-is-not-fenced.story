# The members refuse the agent of mail-1. Its host keeps its users, also under a new leader, and is not fenced.
cluster imap seed=1 users=fence
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1
host mail-4 region=a zone=a1
1s old-agent mail-1 for=2m
40s kill-member leader for=20s
expect reason AGENT_REFUSED mail-1 from=1m10s until=2m
expect never event node.down mail-1
expect never event users.moved from=1s
expect never fence mail-1
expect always users mail-1 from=1s
-- t1 --
{name: t1, pools: [{name: all, services: [imap], all: true, users: by-name}], services: [{name: imap, floor: 1, drain_timeout: 10s}], policy: {return_after: 5s}}
