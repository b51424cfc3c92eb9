# A check passes again just when its node is told to end sessions. No session ends after that.
cluster imap smtp-inbound round-trip=200 seed=13
host mail-1 region=c store=a zone=c2
host mail-2 region=b store=a zone=b2
21s fail-check mail-2 for=10s
expect always host mail-2 imap refused from=27s until=30s
expect never cut
expect always host mail-2 imap works from=42s
-- t1 --
name: t1
pools: [{name: all, services: [imap], count: 2}]
services: [{name: imap, floor: 1, drain_timeout: 12s}]
policy: {down_after: 10s}
