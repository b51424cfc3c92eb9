# One host is sick, and two others lose their power, which begins safe mode. The users of the fenced host go to the
# one that works.
cluster imap idle-check=yes patient=yes round-trip=200 seed=116 users=fence
host mail-1 region=a store=a zone=a1
host mail-2 region=a store=b zone=a2
host mail-3 region=a store=a zone=a3
host mail-4 region=a store=b zone=a4
host mail-5 region=a store=a zone=a5
2s lose-store mail-3 for=110s
30s power-off mail-1 mail-2 for=80s
expect event safe_mode.entered
expect event fence.done mail-1
expect never logins fail from=65s until=105s
-- t1 --
name: t1
pools:
  - {name: a, services: [imap], count: 2, where: {store: a}, users: by-name}
  - {name: b, services: [imap], count: 1, where: {store: b}, users: by-name}
