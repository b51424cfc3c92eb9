name: bad
pools:
  - {name: mail, services: [smtp, submission, lmtp, pop3], count: 2}
services:
  - {name: smtp, drain_idle: 30s}
  - {name: submission, drain_idle: 30s}
  - {name: lmtp, drain_idle: 30s}
  - {name: pop3, drain_idle: 30s}
