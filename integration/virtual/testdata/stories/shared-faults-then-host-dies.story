# The store of all nodes fails five times. That leaves no safe mode, so a host that dies then is fenced.
cluster imap seed=1 users=fence patient=yes
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1
1s lose-store mail-1 mail-2 mail-3 for=15s
31s lose-store mail-1 mail-2 mail-3 for=15s
61s lose-store mail-1 mail-2 mail-3 for=15s
91s lose-store mail-1 mail-2 mail-3 for=15s
121s lose-store mail-1 mail-2 mail-3 for=15s
150s power-off mail-2 for=90s
expect event safe_mode.entered
expect always status ok from=145s until=149s
expect never reason SAFE_MODE_ON from=145s
expect event fence.done mail-2 from=150s until=175s
expect never logins fail from=180s until=235s
-- t1 --
{name: t1, pools: [{name: all, services: [imap], all: true, users: by-name}], services: [{name: imap, floor: 1}]}
