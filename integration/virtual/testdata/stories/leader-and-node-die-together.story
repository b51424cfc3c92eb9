# The only node of a service dies together with the leader. The next leader starts a stand-in, and no write is lost.
cluster imap seed=1 round-trip=200 latency=5ms writes=yes
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
10s kill-member leader for=40s
10s kill-host mail-1 for=40s
expect working imap 0 from=10s until=15s
expect always clients mail-2 imap list from=40s until=50s
-- t1 --
{name: t1, pools: [{name: all, services: [imap], count: 1}], services: [{name: imap, drain_timeout: 5s}]}
