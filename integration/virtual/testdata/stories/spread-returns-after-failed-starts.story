# No start works in region c during a maintenance, so another region takes its slot. Status says that until
# the backoffs have ended, and the slot has moved back.
cluster imap seed=1 round-trip=200 patient=yes
host mail-1 region=a zone=a1
host mail-2 region=b zone=b1
host mail-3 region=c zone=c1
host mail-4 region=a zone=a2
host mail-5 region=b zone=b2
host mail-6 region=c zone=c2
1s break-starts mail-3 mail-6 service=imap how=mute for=300s
2s maintain mail-3 bake=5s deadline=30s max=1 takes=4s how=restart
400s wait
expect always reason SPREAD_PLACE_EMPTY from=80s until=355s
expect never reason SPREAD_PLACE_EMPTY from=370s
expect always host mail-6 imap works from=370s
expect never working imap 2
expect never failures
-- t1 --
name: t1
pools: [{name: mail, services: [imap], count: 3, spread: [region]}]
services: [{name: imap, drain_timeout: 5s}]
policy: {replace_after: 30s, return_after: 5s}
