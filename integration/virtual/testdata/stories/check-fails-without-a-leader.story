# The only node loses its store while there is no leader. The next leader does not wait another minute.
cluster imap seed=1
host mail-1 region=a zone=a1 store=a
host mail-2 region=a zone=a2 store=a
1s kill-member m2 m3 for=80s
5s lose-store mail-1 for=150s
expect never leader from=8s until=80s
expect always host mail-1 imap sick from=8s until=80s
expect clients mail-2 imap from=81s until=110s
-- t1 --
name: t1
pools: [{name: read, services: [imap], count: 1}]
policy: {down_after: 10s, return_after: 5s, drain_delay: 6s}
