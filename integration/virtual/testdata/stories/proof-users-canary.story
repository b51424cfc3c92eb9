# The canary adds a Dovecot that only passes sessions on. It fails the verifier, so the rollout reaches no other node.
cluster imap seed=1 users=fence outside=yes
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1
host mail-4 region=a zone=a1
100s fail-unseen mail-3 mail-4 for=3m
101s canary t2
expect reason VERIFY_FAILS mail-3
expect never event canary.passed until=280s
expect event canary.passed
-- t1 --
{name: t1, pools: [{name: mail, services: [imap], count: 2, users: by-name}], services: [{name: imap, floor: 1, drain_timeout: 10s}], policy: {return_after: 5s}}
-- t2 --
name: t2
pools: [{name: mail, services: [imap], count: 4, users: by-name}]
services: [{name: imap, floor: 1, drain_timeout: 10s}]
policy: {return_after: 5s, rollout: {canary: 1, bake: 5s}}
