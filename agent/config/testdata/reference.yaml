# Every key that an agent's config may have.
node: mail-1
dir: data
members: [10.0.0.1:7401, 10.0.0.2:7401, "[2001:db8::3]:7401"]
tls: {ca: certs/ca.pem, cert: certs/agent.pem, key: certs/agent.key}
region: eu
zone: eu-1
labels: {egress: "yes", disk: ssd}
capacity: 200
probe_interval: 5s
heartbeat: 1s
mode: observe
never_stop: [imap]
freeze_file: /etc/roster/freeze
daemons:
  - name: dovecot
    driver: process
    storage: nfs-1
    change_mode: live
    services:
      - name: imap
        endpoints:
          - {host: 10.0.0.11, port: 143, tls: starttls}
          - {host: 10.0.0.11, port: 993, tls: implicit, proxy_protocol: v2}
      - name: pop3
        endpoints: [{host: 10.0.0.11, port: 110, tls: starttls}]
    process:
      argv: [/usr/sbin/dovecot, -F, -c, /etc/roster/dovecot.conf]
      env: {MAIL_HOME: /srv/mail}
      prepare:
        - [/usr/bin/doveconf, -n, -c, /etc/roster/dovecot.conf]
      apply: [/usr/local/bin/dovecot-services]
      sessions: [/usr/local/bin/dovecot-sessions]
      queue: [/usr/local/bin/no-queue]
      end_sessions: [/usr/local/bin/dovecot-kick]
      stop: [/usr/bin/doveadm, -c, /etc/roster/dovecot.conf, stop]
      stop_signal: TERM
      kill_after: 20s
      adopt: {pid_file: /run/dovecot/master.pid}
  - driver: builtin
    services:
      - name: jmap
        endpoints: [{host: 10.0.0.11, port: 8080, tls: none, path: /jmap}]
      - name: webdav
        endpoints: [{host: 10.0.0.11, port: 8081, path: /dav}]
  - name: postfix
    driver: process
    storage: local
    change_mode: restart
    services:
      - name: smtp-inbound
        endpoints: [{host: 10.0.0.11, port: 25, tls: starttls}]
      - name: smtp-outbound
    process: {argv: [/usr/sbin/postfix, start-fg], queue: [/usr/local/bin/mail-queue]}
  - preset: radicale
    storage: nfs-1
    services:
      - name: lmtp
        endpoints: [{host: 10.0.0.11, port: 24}]
    systemd:
      unit: mail@a.service
      other_unit: mail@b.service
      apply: [/usr/local/bin/mail-services]
      sessions: [/usr/local/bin/mail-sessions]
      queue: [/usr/local/bin/mail-queue]
      end_sessions: [/usr/local/bin/mail-kick]
