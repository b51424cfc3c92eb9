# Without a fence, users move only after a statement. One that is plainly wrong is refused.
cluster imap seed=1 users=manual
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1
host mail-4 region=a zone=a1
1s freeze-host mail-1 for=40s
50s confirm-off mail-2 for=15s how=wrongly
100s confirm-off mail-3 for=15s
expect refused ConfirmFenced HOST_NOT_OFF
expect never event users.moved from=1s until=119s
expect event fence.confirmed mail-3
expect never logins fail from=131s
-- t1 --
{name: t1, pools: [{name: all, services: [imap], all: true, users: by-name}], services: [{name: imap, floor: 1, drain_timeout: 10s}], policy: {return_after: 5s}}
