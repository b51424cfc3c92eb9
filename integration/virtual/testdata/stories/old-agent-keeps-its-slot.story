# The members refuse the agent of mail-1, which reaches only m3. Its node keeps its slot and its clients under three
# leaders. When that agent stops calling, mail-1 is a silent node like any other.
cluster imap seed=1
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
host mail-3 region=a zone=a3
1s old-agent mail-1 member=m3 for=3m
1s kill-agent mail-1 for=4m30s
40s kill-member m1 for=20s
1m20s kill-member m2 for=20s
expect reason AGENT_REFUSED mail-1 from=2m until=3m
expect never event node.down mail-1 until=3m
expect never event assignment.drain from=1s until=3m
expect always clients mail-1 imap dns from=1s until=3m
expect always clients mail-1 imap haproxy from=1s until=3m
expect event node.down mail-1 from=3m until=3m40s
-- t1 --
{name: t1, pools: [{name: all, services: [imap], count: 2}], policy: {replace_after: 30s, return_after: 5s}, dns: {zone: cluster.test, ttl: 2s}}
