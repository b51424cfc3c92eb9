# Both hosts lose the store. mail-1 recovers later than its peer, and keeps its users. After the next shared fault it
# stays sick, and loses them.
cluster imap seed=1 users=fence
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
60s lose-store mail-2 for=25s
60s lose-store mail-1 for=40s
200s lose-store mail-2 for=25s
200s lose-store mail-1 for=120s
expect never event users.moved from=55s until=200s
expect never logins fail from=270s
-- t1 --
{name: t1, pools: [{name: mail, services: [imap], all: true, users: by-name}], services: [{name: imap, floor: 1, drain_timeout: 10s}]}
