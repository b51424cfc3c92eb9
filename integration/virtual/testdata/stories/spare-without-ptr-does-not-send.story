# The topology has no `domains`. The sender is lost, and the first spare lacks its PTR record.
cluster smtp-outbound seed=2
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1
1s fail-sender mail-2 how=ptr for=90s
20s power-off mail-1 for=60s
expect always clients mail-3 smtp-outbound list from=42s until=80s
expect never clients mail-2
-- t1 --
{name: t1, pools: [{name: all, services: [smtp-outbound], count: 1}]}
