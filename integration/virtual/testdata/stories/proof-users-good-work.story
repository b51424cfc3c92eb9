# Two hosts at a time are rebooted. One test account proves each of them, and no login fails.
cluster imap seed=1 users=fence outside=yes
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1
host mail-4 region=a zone=a1
60s maintain mail-1 mail-2 mail-3 mail-4 max=2 bake=1s deadline=60s takes=3s how=reboot
6m cordon mail-1 for=1s
expect event maintenance.done until=6m
expect never reason VERIFY_FAILS
expect never logins fail from=60s
-- t1 --
{name: t1, pools: [{name: mail, services: [imap], all: true, users: by-name}], services: [{name: imap, floor: 1, drain_timeout: 10s}], policy: {return_after: 5s}}
