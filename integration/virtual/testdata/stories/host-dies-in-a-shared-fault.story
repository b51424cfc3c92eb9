# A host dies while failed checks keep safe mode on. It is fenced at once, and safe mode ends when the checks pass.
cluster imap seed=1 users=fence patient=yes
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1
1s lose-store mail-1 mail-2 mail-3 for=60s
15s power-off mail-2 for=120s
expect always reason SAFE_MODE_ON from=15s until=60s
expect event fence.done mail-2 from=15s until=45s
expect never reason SAFE_MODE_ON from=75s
expect never logins fail from=75s until=130s
-- t1 --
{name: t1, pools: [{name: all, services: [imap], all: true, users: by-name}], services: [{name: imap, floor: 1}]}
