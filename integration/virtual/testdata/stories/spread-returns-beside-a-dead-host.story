# Region c is lost, and another region takes its slot. Only the spare comes back. It gets the slot although
# the other host stays down.
cluster imap seed=1 round-trip=200 patient=yes
host mail-1 region=a zone=a1
host mail-2 region=b zone=b1
host mail-3 region=c zone=c1
host mail-4 region=a zone=a2
host mail-5 region=b zone=b2
host mail-6 region=c zone=c2
1s power-off mail-3 for=240s
1s power-off mail-6 for=90s
expect always reason SPREAD_PLACE_EMPTY from=45s until=90s
expect always host mail-6 imap works from=100s until=240s
expect never working imap 2 from=20s
expect never failures from=20s
-- t1 --
name: t1
pools: [{name: mail, services: [imap], count: 3, spread: [region]}]
services: [{name: imap, drain_timeout: 5s}]
policy: {replace_after: 30s, return_after: 5s}
