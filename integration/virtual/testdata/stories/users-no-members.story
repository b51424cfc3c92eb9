# All members are lost, and agents restart. Every user keeps working.
cluster imap seed=1 users=fence
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1
host mail-4 region=a zone=a1
1s kill-member m1 m2 m3 for=60s
20s restart-agent mail-1 mail-2
expect never leader from=5s until=60s
expect always logins work
expect never logins fail
expect never logins wait from=1s
-- t1 --
{name: t1, pools: [{name: all, services: [imap], all: true, users: by-name}], services: [{name: imap, floor: 1, drain_timeout: 10s}], policy: {return_after: 5s}}
