# A host has booted and serves again when its fence reports it as off.
cluster imap seed=1 users=fence
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1
host mail-4 region=a zone=a1
1s fail-fence mail-1 for=25s how=late
50s cut-host mail-1 for=30s
expect fence mail-1 until=26s
expect always users mail-1 from=48s
expect never event fence.done
expect never event users.moved from=1s
-- t1 --
{name: t1, pools: [{name: all, services: [imap], all: true, users: by-name}], services: [{name: imap, floor: 1, drain_timeout: 10s}], policy: {return_after: 5s}}
