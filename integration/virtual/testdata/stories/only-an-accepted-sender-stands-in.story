# The sender is lost. One spare lacks its PTR record while DNS fails, and another is not in SPF.
cluster smtp-outbound seed=2
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1
host mail-4 region=a zone=a1
1s fail-sender mail-2 how=ptr-and-dns for=90s
1s fail-sender mail-3 how=spf for=90s
20s power-off mail-1 for=60s
expect always reason SENDER_FAULT mail-2 from=10s until=80s
expect always clients mail-4 smtp-outbound list from=42s until=80s
expect never clients mail-2
expect never clients mail-3
-- t1 --
{name: t1, pools: [{name: out, services: [smtp-outbound], count: 1, nodes: [mail-1]}], services: [{name: smtp-outbound, domains: [example.org]}]}
