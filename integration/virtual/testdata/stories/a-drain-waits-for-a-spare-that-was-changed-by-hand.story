# Somebody has broken the spare without a maintenance. A drain starts it, and waits, since its test fails.
cluster imap seed=1 outside=yes
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
30s fail-unseen mail-2 how=now for=2m
31s drain mail-1 for=4m
expect reason PROOF_FAILED until=2m30s
expect never clients mail-2 imap haproxy until=2m30s
expect clients mail-2 imap haproxy from=2m30s
expect event node.drained mail-1 from=2m30s
-- t1 --
{name: t1, pools: [{name: mail, services: [imap], count: 1}], services: [{name: imap, drain_timeout: 5s}]}
