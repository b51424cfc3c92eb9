# The agent of the only node is away for some heartbeats. Other nodes still reach its port, so no spare starts.
cluster imap seed=1 round-trip=200 patient=yes
host mail-1 region=a zone=z1 store=a
host mail-2 region=a zone=z2 store=a
host mail-3 region=a zone=z3 store=a
15s kill-agent mail-1 for=6s
expect never event assignment.stand_in
-- t1 --
name: t1
pools: [{name: read, services: [imap], count: 1}]
dns: {zone: cluster.test, ttl: 2s}
