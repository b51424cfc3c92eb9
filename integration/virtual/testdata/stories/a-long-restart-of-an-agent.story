# Agents are away for 8 s and for 14 s, while their daemons serve. No incident says that clients failed.
cluster imap seed=1 round-trip=200
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
host mail-3 region=b zone=b1
host mail-4 region=b zone=b2
30s kill-agent mail-1 for=8s
1m30s kill-agent mail-2 for=14s
expect event node.down mail-2
expect incident fault NODE_SUSPECT EFFECT_NONE mail-1
expect incident fault NODE_DOWN EFFECT_NONE mail-2
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
