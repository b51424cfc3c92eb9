# Dovecot restarts, and its first check takes longer than down_after. No user moves.
cluster imap seed=1 users=manual
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1
30s crash mail-1 service=imap
30s hang-store mail-1 for=18s
expect event service.not_ready mail-1 imap until=33s
expect event service.ready mail-1 imap from=47s
expect never event users.moved from=30s
-- t1 --
{name: t1, pools: [{name: all, services: [imap], all: true, users: by-name}], policy: {down_after: 10s}}
