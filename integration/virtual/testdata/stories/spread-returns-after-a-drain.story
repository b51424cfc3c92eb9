# The only node of region c is drained. It gets its slot back afterwards, although a host of region b stays down.
cluster imap seed=1 round-trip=200
host mail-1 region=a zone=a1
host mail-2 region=b zone=b1
host mail-3 region=c zone=c1
host mail-4 region=a zone=a2
host mail-5 region=b zone=b2
1s power-off mail-2 for=160s
50s drain mail-3 for=40s
expect host mail-3 imap closed from=60s until=90s
expect always host mail-3 imap works from=100s
expect never failures from=20s
-- t1 --
name: t1
pools: [{name: mail, services: [imap], count: 3, spread: [region]}]
services: [{name: imap, drain_timeout: 5s}]
policy: {replace_after: 30s, return_after: 5s}
