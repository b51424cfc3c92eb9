# Two members still hear mail-2, which has the only valid certificate. So mail-1 stays closed.
cluster imap seed=1
host mail-1 region=a store=a zone=a1
host mail-2 region=a store=a zone=a1
1s expire mail-1 for=50s
5s cut-link mail-2 for=46s member=m2
expect always reason MAIL_CERTIFICATE mail-1 from=10s until=50s
expect always host mail-1 imap refused from=10s until=50s
expect always clients mail-2 imap list
-- t1 --
{name: t1, pools: [{name: all, services: [imap], all: true}]}
