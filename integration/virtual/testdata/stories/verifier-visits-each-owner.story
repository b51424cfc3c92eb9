# One owner fails every login, and no check sees that. The test account finds it, and goes on to the others.
# Status names that owner until it is repaired. No other user moves, not even one with the same hash.
cluster imap seed=1 users=fence outside=yes
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1
3m fail-unseen mail-2 how=now for=6m
12m cordon mail-1 for=1s
expect test-account mail-1 from=6m until=9m
expect test-account mail-2 from=6m until=9m
expect test-account mail-3 from=6m until=9m
expect always status ok from=30s until=3m
expect always reason VERIFY_FAILS mail-2 from=330s until=9m
expect never reason VERIFY_FAILS mail-1
expect never reason VERIFY_FAILS mail-3
expect never reason VERIFY_NOT_TRIED
expect always status ok from=11m until=12m
expect never kicked from=30s
expect never logins wait from=30s
expect never logins fail from=30s
expect never event users.moved from=30s
-- t1 --
{name: t1, pools: [{name: mail, services: [imap], all: true, users: by-name}], services: [{name: imap, floor: 1, drain_timeout: 10s}], policy: {return_after: 5s}}
