# The only spares are far from the store, and need 100 s to start. The first one keeps its place while it makes
# progress, and is never called failed.
cluster imap seed=1 patient=yes
host mail-1 region=a zone=a1
host mail-2 region=c zone=c1 start=100s
host mail-3 region=c zone=c2 start=100s
2s power-off mail-1 for=200s
expect working imap 0 from=10s until=90s
expect always host mail-2 imap works from=115s until=200s
expect never cause DAEMON_FAILS
-- t1 --
{name: t1, pools: [{name: mail, services: [imap], count: 1}]}
