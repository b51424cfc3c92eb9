# One Dovecot and a spare are rebooted. The users return to mail-1 after its proof, and no login fails.
cluster imap seed=1 users=fence outside=yes
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
12m cordon mail-2 for=1s
61s maintain mail-1 mail-2 max=1 bake=30s deadline=3m takes=3s how=reboot
expect never reason VERIFY_FAILS
expect event maintenance.done until=12m
expect never logins fail from=60s
-- t1 --
{name: t1, pools: [{name: mail, services: [imap], count: 1, users: by-name}], services: [{name: imap, floor: 1, drain_timeout: 10s}], policy: {return_after: 5s}}
