name: x
pools:
  - {name: all, services: [imap, smtp], all: true}
services:
  - {name: imap, domains: [example.org]}
  - {name: smtp-outbound, domains: [example.org, ann@example.net, Example.org.]}
