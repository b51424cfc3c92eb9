# An agent's config as it is packaged: it observes. It reports what really answers on
# this host and touches nothing, until `roster node activate` hands the node over.
# docs/reference/agent-config.md lists every key.
mode: observe

node: mail-1
dir: /var/lib/roster/agent
members: [10.0.0.1:7401, 10.0.0.2:7401, 10.0.0.3:7401]
tls: {ca: ca.pem, cert: agent-mail-1.pem, key: agent-mail-1-key.pem}
region: eu
zone: eu-1

# Whatever Roster decides, these are never drained or stopped on this host.
# never_stop: [imap]

# While this file is there, nothing is started, drained or stopped on this host.
# freeze_file: /etc/roster/freeze

daemons:
  # A server that runs in the foreground and serves two protocols. If it runs already,
  # it is found by its ports and taken over: no restart, no lost connection.
  - name: dovecot
    driver: process
    storage: nfs-1 # mailboxes are on a store that other nodes reach too
    services:
      - name: imap
        endpoints: [{host: 10.0.0.11, port: 143, tls: starttls}]
      - name: pop3
        endpoints: [{host: 10.0.0.11, port: 110, tls: starttls}]
    process:
      argv: [/usr/sbin/dovecot, -F]
