name: t
pools:
  - {name: mailbox, services: [imap], count: 2, users: by-name}
  - {name: rest, services: [jmap, pop3], all: true}
services:
  - {name: imap, drain_idle: 30s, rebalance_sessions: true}
  - {name: jmap, rebalance_sessions: true}
  - {name: pop3, rebalance_sessions: true}
