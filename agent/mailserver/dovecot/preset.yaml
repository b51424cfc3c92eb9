# Dovecot: imap, pop3 and others. Its sessions end when it reloads, unless
# shutdown_clients is `no`; the gate never reloads it.
change_mode: gate
# The agent has the check. A config that LoadConfig returns always has this section.
check: {}
systemd: {unit: dovecot.service}
process: {argv: [/usr/sbin/dovecot, -F]}
version: ['{program}', --version]
config_files: [/etc/dovecot/*.conf, /etc/dovecot/conf.d/*.conf, /etc/dovecot/conf.d/*.conf.ext]
