# SPF refuses both senders. A maintenance takes neither, since none would get its services back.
cluster imap smtp-outbound seed=2
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
1s fail-sender mail-1 mail-2 how=spf for=60s
20s maintain mail-1 mail-2 bake=3s deadline=20s max=1 takes=3s
expect reason SENDER_FAULT mail-1 until=20s
expect reason SENDER_FAULT mail-2 until=20s
expect refused StartMaintenance MAINTENANCE_BLOCKED
expect always working smtp-outbound 2
-- t1 --
{name: t1, pools: [{name: all, services: [imap, smtp-outbound], all: true}], services: [{name: smtp-outbound, domains: [example.org]}]}
