# A spare replaces a lost node, although the verifier fails everywhere.
cluster imap smtp-inbound seed=1 outside=yes
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1
1s fail-unseen mail-1 mail-2 mail-3 for=3m
40s power-off mail-1 for=2m
expect reason VERIFY_FAILS until=40s
expect always clients mail-1 imap list until=39s
expect always working imap 2 from=70s until=150s
-- t1 --
name: t1
pools: [{name: mail, services: [imap, smtp-inbound], count: 2}]
services: [{name: imap, floor: 2, drain_timeout: 5s}, {name: smtp-inbound, drain_timeout: 5s}]
