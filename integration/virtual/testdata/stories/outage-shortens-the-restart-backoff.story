# The daemon of the only node cannot start for a long time. When it can, no backoff of its agent keeps clients waiting.
cluster imap seed=1 patient=yes
host mail-1 region=a zone=a1
1s break-starts mail-1 for=150s how=crash-and-exit service=imap
170s cordon mail-1 for=1s
expect always working imap 0 from=5s until=150s
expect always reason FLOOR_BROKEN from=10s until=150s
expect never working imap 0 from=161s
-- t1 --
{name: t1, pools: [{name: all, services: [imap], all: true}], services: [{name: imap, floor: 1}]}
