name: a
pools:
  - &first {name: a, services: [imap], count: 2}
  - {<<: *first, name: b, weight: 2}
