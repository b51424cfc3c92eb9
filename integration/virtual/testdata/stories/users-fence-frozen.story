# A freeze ends a fence, and lets no new one begin.
cluster imap seed=1 users=fence
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1
host mail-4 region=a zone=a1
1s fail-fence mail-1 for=70s how=hang
20s freeze mail-1 service=imap how=all for=60s
expect fence mail-1 until=20s
expect never fence from=25s
expect always users mail-1
-- t1 --
{name: t1, pools: [{name: all, services: [imap], all: true, users: by-name}], services: [{name: imap, floor: 1, drain_timeout: 10s}], policy: {return_after: 5s}}
