# Status advises to power a lost host off. Without a leader it is stale, and must not say that.
cluster imap seed=1 users=manual
host mail-1 region=a zone=a1 store=a
host mail-2 region=a zone=a2 store=a
host mail-3 region=b zone=b1 store=a
1s power-off mail-2 for=90s
40s kill-member m1 m2 for=30s
expect reason USER_HOST_LOST until=40s
expect status no-quorum from=40s until=70s
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true, users: by-name}]
