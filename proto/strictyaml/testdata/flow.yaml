{dns: {records: [{name: spf, type: TXT, value: 'v=spf1
          ip4:192.0.2.1 ip4:192.0.2.2 ip4:192.0.2.3
          ip4:192.0.2.4 ip4:192.0.2.5 ip4:192.0.2.6
          ip4:192.0.2.7 ip4:192.0.2.8 ip4:192.0.2.9
          ip4:192.0.2.10 ip4:192.0.2.11 -all'}],
    zone: mail.example.net}, name: example-mail,
  policy: null, pools: [{count: 2.0, name: imap,
      services: [imap], spread: &id001 [region,
        zone], where: &id002 {rack: [a, 'no',
          '010']}}, {count: 3, name: jmap,
      services: [jmap], spread: *id001, weight: null,
      where: *id002}]}
