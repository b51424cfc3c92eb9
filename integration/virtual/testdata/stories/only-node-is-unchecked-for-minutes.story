# The only node loses its store while its agent is away, and has it back before the agent returns. No check has seen
# that, so the incident must not say that nobody was affected.
cluster imap patient=yes round-trip=200 seed=1
host mail-1 region=a zone=a1
5s kill-agent mail-1 for=2m
20s lose-store mail-1 for=80s
expect incident fault NODE_DOWN EFFECT_UNKNOWN mail-1
-- t1 --
{name: t1, pools: [{name: all, services: [imap], all: true}], dns: {zone: cluster.test, ttl: 2s}}
