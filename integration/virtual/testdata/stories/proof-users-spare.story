# With `users` and a spare, the spare keeps the users of mail-1, whose work has broken it.
cluster imap seed=1 users=fence outside=yes
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
60s fail-unseen mail-1 mail-2 how=by-work for=6m
61s maintain mail-1 mail-2 max=1 bake=30s deadline=3m takes=3s
expect reason VERIFY_FAILS mail-1
expect reason MAINTENANCE_STOPPED until=7m
expect never command mail-2 until=7m
expect never logins fail from=60s
-- t1 --
{name: t1, pools: [{name: mail, services: [imap], count: 1, users: by-name}], services: [{name: imap, floor: 1, drain_timeout: 10s}], policy: {return_after: 5s}}
