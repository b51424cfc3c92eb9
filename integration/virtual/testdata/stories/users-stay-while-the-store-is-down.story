# The store fails for all nodes, but only mail-1 notices that at once. No peer passes a later check,
# so no user moves.
cluster imap seed=1 users=manual
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1
30s lose-store mail-1 for=25s
30s hang-store mail-2 mail-3 for=27s
expect reason SERVICE_CHECK_FAILS mail-1
expect never event users.moved from=30s
-- t1 --
{name: t1, pools: [{name: all, services: [imap], all: true, users: by-name}], policy: {down_after: 10s}}
