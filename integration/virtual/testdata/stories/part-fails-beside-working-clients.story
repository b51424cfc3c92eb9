# A part fails from its first attempt on the only hosts of a store, whose clients work. That is no alarm.
cluster imap webdav combined=yes seed=1
host mail-1 region=a zone=a1 store=a
host mail-2 region=a zone=a2 store=b late=yes
host mail-3 region=a zone=a2 store=b late=yes
1s fail-check mail-2 mail-3 for=120s
2s join mail-2
2s join mail-3
expect always working imap 3 from=40s until=120s
expect always status ok from=40s until=120s
-- t1 --
name: t1
pools:
- {name: a, services: [imap, webdav], all: true, where: {store: a}}
- {name: b, services: [imap, webdav], all: true, where: {store: b}}
services: [{name: imap, floor: 1, drain_timeout: 5s}]
