name: t
pools:
  - &a {name: a, services: [imap], count: 1}
  - {<<: *a, count: 2}
