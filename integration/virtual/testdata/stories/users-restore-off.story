# A snapshot from before `users` does not turn them off.
cluster imap seed=1 users=manual
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1
host mail-4 region=a zone=a1
1s restore after=30s
3s apply t2
expect always reason USERS_STAY_ON from=42s
expect always users mail-1 from=16s
expect never logins fail
-- t1 --
{name: t1, pools: [{name: all, services: [imap], all: true}], services: [{name: imap, floor: 1, drain_timeout: 10s}], policy: {return_after: 5s}}
-- t2 --
{name: t2, pools: [{name: all, services: [imap], all: true, users: by-name}], services: [{name: imap, floor: 1, drain_timeout: 10s}], policy: {return_after: 5s}}
