# A cloud needs 150 s to stop a frozen host. Agent and members wait for that, and only then move its users.
cluster imap seed=1 users=fence
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1
1s slow-fence mail-1 for=180s
2s freeze-host mail-1 for=175s
expect never event fence.failed
expect never event users.moved from=1s until=150s
expect event fence.done mail-1 from=150s until=175s
-- t1 --
{name: t1, pools: [{name: all, services: [imap], all: true, users: by-name}], services: [{name: imap, floor: 1, drain_timeout: 10s}], policy: {return_after: 5s}}
