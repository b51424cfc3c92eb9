# The start of a cluster, restarts of agents and a change of the leader are no incidents.
cluster imap smtp-inbound seed=1 round-trip=200
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
host mail-3 region=b zone=b1
10s restart-agent mail-1 mail-2 mail-3
1m kill-member leader for=2s
expect incidents 0
-- t1 --
name: t1
pools: [{name: all, services: [imap, smtp-inbound], count: 2}]
