# An agent dies just after it has taken groups of users, and before it has reported that. They work, so status
# and the incident must not say that they are offline.
cluster imap idle-check=yes patient=yes round-trip=200 seed=8 users=fence
host mail-1 capacity=200 region=a start=21s zone=a1
host mail-2 region=a start=38s zone=a2
host mail-3 region=a start=35s zone=a3
2s lose-store mail-1 for=18s
23s kill-agent mail-2 for=2m20s
35s lose-store mail-1 for=6s
1m4s lose-store mail-1 for=7s
1m17s lose-store mail-1 for=9s
1m44s lose-store mail-1 for=14s
expect logins fail
expect effect USERS_OFFLINE from=60s
expect never logins fail from=30s
-- t1 --
name: t1
pools:
  - name: a
    services: [imap]
    count: 2
    where: {store: a}
    users: by-name
dns:
  zone: cluster.test
  ttl: 2s
