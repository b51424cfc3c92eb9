# A member stops for a while. Minutes later its host loses its power, which is another incident.
# The member is missed some seconds before the node, as after the loss of a leader.
cluster imap seed=1 round-trip=200
host mail-1 region=a zone=a1 member=m1
host mail-2 region=a zone=a2
host mail-3 region=b zone=b1
1s kill-member m1 for=40s
2m55s cut-member m1 how=both for=20s
3m power-off mail-1 for=1m
expect incidents 2
expect incident fault * EFFECT_NONE
expect cause MEMBERS_SILENT
expect incident fault NODE_DOWN * mail-1
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
