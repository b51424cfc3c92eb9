# The snapshot knows neither the newest node nor its users, and that node is cut off.
cluster imap seed=1 users=fence
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1
host mail-4 region=a zone=a1
host mail-5 region=a zone=a1 late=yes
1s restore after=40s
3s join mail-5
38s cut-host mail-5 for=60s
expect always reason OWNERS_UNKNOWN mail-5 from=55s until=95s
expect always users mail-5 from=25s
expect never event users.moved from=45s until=97s
expect never logins fail
-- t1 --
{name: t1, pools: [{name: all, services: [imap], all: true, users: by-name}], services: [{name: imap, floor: 1, drain_timeout: 10s}], policy: {return_after: 5s}}
