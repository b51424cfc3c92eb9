# A host is lost, and the only spare is broken. The floor is met, so that spare is left alone during its backoff.
cluster imap seed=1 round-trip=200 patient=yes
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
host mail-3 region=a zone=a3
2s lose-store mail-3 for=290s
4s power-off mail-1 for=288s
expect event assignment.stand_in mail-3 imap until=30s
expect never event assignment.stand_in mail-3 imap from=60s until=280s
-- t1 --
{name: t1, pools: [{name: all, services: [imap], count: 2}], dns: {zone: cluster.test, ttl: 2s}}
