# A member stops for a while. Minutes later its host loses its power, which is another incident.
cluster imap seed=1 round-trip=200
host mail-1 region=a zone=a1 member=m1
host mail-2 region=a zone=a2
host mail-3 region=b zone=b1
1s kill-member m1 for=40s
3m power-off mail-1 for=1m
expect incidents 2
expect incident fault * EFFECT_NONE
expect cause MEMBERS_SILENT
expect incident fault NODE_DOWN * mail-1
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
