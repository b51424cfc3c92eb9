# A member is away while a node is sick. The sick node cannot have silenced it, so the incident keeps both causes.
cluster imap seed=1 round-trip=200
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
host mail-3 region=b zone=b1
1s kill-member m1 for=2m
5s lose-store mail-2 for=40s
expect incidents 1
expect incident fault DAEMON_FAILS * mail-2
expect cause MEMBERS_SILENT
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
