# The agent of the only node is away for so long that the node is down. Its daemon works, so the node is in all
# lists before, during and after its return.
cluster imap latency=100ms round-trip=400 seed=1
host mail-1 region=a zone=a1
2s kill-agent mail-1 for=20s
30s kill-agent mail-1 for=20250ms
60s kill-agent mail-1 for=20500ms
90s kill-agent mail-1 for=20750ms
expect event node.down mail-1
expect never failures imap list
-- t1 --
{name: t1, pools: [{name: all, services: [imap], all: true}]}
