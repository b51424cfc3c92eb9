# A night with a lost host, a short outage of the store, a node that flaps and a maintenance has four incidents.
# The lost host has a member, and the leader changes while the node flaps.
cluster imap seed=1 round-trip=200
host mail-1 region=a zone=a1 member=m1
host mail-2 region=a zone=a2
host mail-3 region=b zone=b1
host mail-4 region=b zone=b2
1s power-off mail-1 for=1m
2m30s lose-store mail-1 mail-2 mail-3 mail-4 for=15s
4m flap-store mail-2 for=30s
4m40s kill-member leader for=2s
7m maintain mail-3 mail-4 how=reboot max=1 bake=2s deadline=40s takes=5s
expect incidents 4
expect incident fault NODE_DOWN EFFECT_MAY_FAIL mail-1
expect incident fault DAEMON_FAILS EFFECT_UNSERVED mail-1,mail-2,mail-3,mail-4
expect incident fault DAEMON_FAILS EFFECT_SERVED mail-2
expect incident planned INCIDENT_MAINTENANCE EFFECT_NONE
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, floor: 2, drain_timeout: 5s}]
policy: {return_after: 5s}
