# Three of five hosts go silent, which may be a fault of the network. None is fenced, also after two have returned.
cluster imap seed=1 users=fence patient=yes
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1
host mail-4 region=a zone=a1
host mail-5 region=a zone=a1
1s freeze-host mail-1 mail-2 for=40s
1s freeze-host mail-3 for=80s
expect always reason SAFE_MODE_ON from=20s until=75s
expect never event fence.ordered
-- t1 --
{name: t1, pools: [{name: all, services: [imap], all: true, users: by-name}], services: [{name: imap, floor: 1}]}
