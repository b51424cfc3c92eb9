# A frozen host is powered off. One that has only lost the members or its agent keeps its users.
cluster imap seed=1 users=fence
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1
host mail-4 region=a zone=a1
1s cut-host mail-2 for=30s
40s kill-agent mail-3 for=30s
80s freeze-host mail-1 for=30s
expect reason USER_HOST_SILENT mail-2
expect reason USER_HOST_SILENT mail-3
expect never event users.moved from=1s until=80s
expect event fence.done mail-1 from=80s until=110s
-- t1 --
{name: t1, pools: [{name: all, services: [imap], all: true, users: by-name}], services: [{name: imap, floor: 1, drain_timeout: 10s}], policy: {return_after: 5s}}
