name: bad
pools:
  - {name: a, services: [imap], count: 2}
dns: {zone: c.example.org, balancers: {eu: [192.0.2.1, [2001:db8::1]]}}
