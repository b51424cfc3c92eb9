# The check passes on store b, and has never passed on store a. So it may be wrong there: no node of
# store a is sick. Once it passes on mail-2, it counts against mail-1.
cluster imap seed=1
host mail-1 region=a zone=a1 store=a late=yes
host mail-2 region=a zone=a1 store=a late=yes
host mail-3 region=a zone=a1 store=b
host mail-4 region=a zone=a1 store=b
0s fail-check mail-1 for=3m
0s fail-check mail-2 for=2m
3s join mail-1 mail-2
expect always reason OBSERVATION_UNKNOWN mail-1 from=30s until=119s
expect never reason SERVICE_CHECK_FAILS until=119s
expect always clients mail-1 imap gate from=30s until=119s
expect always reason SERVICE_CHECK_FAILS mail-1 from=145s until=179s
expect never clients mail-1 imap gate from=145s until=179s
-- t1 --
name: t1
pools:
  - {name: a, services: [imap], where: {store: a}, all: true}
  - {name: b, services: [imap], where: {store: b}, all: true}
