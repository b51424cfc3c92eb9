# The work breaks Dovecot, which still passes sessions on. The first host gets only the verifier's mailbox, and fails.
cluster imap seed=1 users=fence outside=yes
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1
60s fail-unseen mail-1 mail-2 mail-3 how=by-work for=4m
61s maintain mail-1 mail-2 mail-3 max=1 bake=30s deadline=60s takes=3s
expect reason MAINTENANCE_STOPPED until=3m
expect reason VERIFY_FAILS mail-1
expect never reason VERIFY_FAILS mail-2
expect never command mail-2 until=5m
expect never users mail-1 from=2m until=5m
expect test-account mail-1 from=2m until=3m
-- t1 --
{name: t1, pools: [{name: mail, services: [imap], all: true, users: by-name}], services: [{name: imap, floor: 1, drain_timeout: 10s}], policy: {return_after: 5s}}
