# A power switch breaks while its host runs. The regular test finds that, and later the repair.
cluster imap seed=1 users=fence
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1
10s break-fence mail-1 for=700s
800s restart-agent mail-2
expect never reason FENCE_UNTESTED from=10s
expect always reason FENCE_TEST_FAILS from=680s until=710s
expect always status degraded from=680s until=710s
expect never reason FENCE_TEST_FAILS from=780s
expect never fence mail-1
expect never logins fail
-- t1 --
{name: t1, pools: [{name: all, services: [imap], all: true, users: by-name}], services: [{name: imap, floor: 1, drain_timeout: 10s}], policy: {return_after: 5s}}
