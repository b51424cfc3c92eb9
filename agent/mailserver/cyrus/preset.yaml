# Cyrus: imap, pop3, jmap and webdav. It keeps mailboxes on local disks.
change_mode: gate
storage: local
# Fails where the disk is missing or cannot be written.
check: {command: [sh, -c, 'd=$(sed -n "s/^partition-default:[[:space:]]*//p" /etc/imapd.conf 2>/dev/null | tail -n 1); test -w "${d:-/var/spool/cyrus/mail}"']}
systemd: {unit: cyrus-imapd.service}
process: {argv: [/usr/sbin/cyrmaster, -C, /etc/imapd.conf, -M, /etc/cyrus.conf]}
version: ['{program}', -V]
config_files: [/etc/imapd.conf, /etc/cyrus.conf]
