# Four of seven nodes lose the members, and the others cannot carry all clients. So the four stay in DNS.
cluster imap seed=1 round-trip=200 patient=yes load=400
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
host mail-3 region=a zone=a3
host mail-4 region=a zone=a4
host mail-5 region=a zone=a5
host mail-6 region=a zone=a6
host mail-7 region=a zone=a7
2s cut-host mail-1 mail-2 mail-3 mail-4 how=both for=120s
expect event safe_mode.entered
expect never failures imap dns
-- t1 --
{name: t1, pools: [{name: all, services: [imap], all: true}], dns: {zone: cluster.test, ttl: 2s}}
