# Frozen hosts wake up with their users, since their fences fail or hang.
cluster imap seed=1 users=fence
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1
host mail-4 region=a zone=a1
1s fail-fence mail-1 for=45s how=exit
60s fail-fence mail-2 mail-3 for=100s how=hang
expect event fence.failed mail-1
expect event fence.failed from=100s until=160s
expect never event fence.done
expect never event users.moved from=1s
-- t1 --
{name: t1, pools: [{name: all, services: [imap], all: true, users: by-name}], services: [{name: imap, floor: 1, drain_timeout: 10s}], policy: {return_after: 5s}}
