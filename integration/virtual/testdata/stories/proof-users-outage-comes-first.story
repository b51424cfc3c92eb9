# The verifier is dead, so mail-1 gets no users after its work. Then the only other owner is lost.
cluster imap seed=1 users=fence outside=yes
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
60s maintain mail-1 max=1 bake=1s deadline=60s takes=30s
90s stop-verifier for=6m
5m power-off mail-2 for=2m
expect reason VERIFY_AWAITED mail-1
expect reason VERIFIER_SILENT
expect logins fail from=5m
expect never logins fail from=6m until=7m
expect never logins wait from=6m until=7m
expect event maintenance.done from=450s
-- t1 --
{name: t1, pools: [{name: mail, services: [imap], all: true, users: by-name}], services: [{name: imap, floor: 1, drain_timeout: 10s}], policy: {return_after: 5s}}
