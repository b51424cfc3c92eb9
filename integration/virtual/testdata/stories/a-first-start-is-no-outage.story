# A new service needs 40 s for its first start. It has no clients yet, so none fails.
cluster imap smtp-inbound seed=1 round-trip=200
host mail-1 region=a zone=a1
1s break-starts mail-1 service=smtp-inbound how=mute for=40s
2s apply t2
expect effect EFFECT_NOT_STARTED
expect never effect EFFECT_UNSERVED
expect incidents 0
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
-- t2 --
name: t2
pools: [{name: all, services: [imap, smtp-inbound], all: true}]
