# A host loses its power just before the groups are turned on. The users keep working.
cluster imap patient=yes round-trip=200 seed=1798614904163 users=manual
host mail-1 store=a
host mail-2 store=a
host mail-3 store=a
20s remove mail-3 for=19s how=replace
21s apply t2
expect reason USER_HOST_SILENT mail-3
expect never logins wait until=55s
expect never logins fail
expect users mail-1 from=55s
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true, users: "off"}]
policy: {down_after: 10s, replace_after: 40s, return_after: 5s, safe_mode_max: 1m}
-- t2 --
name: t2
pools: [{name: all, services: [imap], all: true, users: by-domain}]
policy: {down_after: 10s, replace_after: 40s, return_after: 5s, safe_mode_max: 1m}
