# In a short outage, only one check has the time to fail. The others give no result, and no session ends for it.
cluster imap combined=yes seed=1 round-trip=200
host mail-1 region=a zone=a1
host mail-2 region=b zone=b1
host mail-3 region=c zone=c1
1s idle mail-1 for=150s
20s lose-result mail-2 mail-3 for=15s
20s lose-store mail-1 for=40s
110s lose-store mail-1 for=40s
expect never ended until=110s
expect ended mail-1 imap from=110s
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, floor: 2, drain_timeout: 5s}]
