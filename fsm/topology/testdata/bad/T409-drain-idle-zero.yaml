name: bad
pools:
  - {name: imap, services: [imap], count: 2}
services:
  - {name: imap, drain_idle: 0s}
