# The agent of the only node ends, and its host loses its power before a member can test its port. No heartbeat
# comes and no peer reaches it, so the spare does not wait for down_after.
cluster imap seed=1 round-trip=200 patient=yes
host mail-1 region=a zone=z1 store=a
host mail-2 region=a zone=z2 store=a
host mail-3 region=a zone=z3 store=a
5s kill-agent mail-1 for=40s
5.5s power-off mail-1 for=40s
expect never working imap 0 from=14s until=40s
-- t1 --
name: t1
pools: [{name: read, services: [imap], count: 1}]
dns: {zone: cluster.test, ttl: 2s}
