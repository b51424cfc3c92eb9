# No node reaches a member, for longer than safe_mode_max and replace_after. No client notices that.
cluster imap seed=1 round-trip=200 load=240 patient=yes
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
host mail-3 region=a zone=z3
host mail-4 region=a zone=z4
1s cut-host mail-1 mail-2 mail-3 mail-4 for=150s
expect event node.down mail-1
expect always working imap 3 until=150s
expect always clients mail-1 imap dns until=150s
expect always clients mail-2 imap dns until=150s
expect always clients mail-3 imap dns until=150s
expect never failures
expect never ended
-- t1 --
name: t1
pools: [{name: read, services: [imap], count: 3}]
policy: {safe_mode_max: 1m, replace_after: 90s, return_after: 5s}
dns: {zone: cluster.test, ttl: 2s}
