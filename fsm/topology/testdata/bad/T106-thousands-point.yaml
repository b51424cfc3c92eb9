name: bad
pools:
  - {name: a, services: [imap], scale: {metric: sessions, target: 2.000, max: 6}}
