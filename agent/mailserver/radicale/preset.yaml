# Radicale: webdav.
change_mode: gate
# Fails where the disk is missing or cannot be written.
check: {command: [sh, -c, 'd=$(sed -n "s|^filesystem_folder *[=:] */|/|p" /etc/radicale/config 2>/dev/null | tail -n 1); test -w "${d:-/var/lib/radicale/collections}"']}
systemd: {unit: radicale.service}
process: {argv: [setpriv, --reuid=radicale, --regid=radicale, --clear-groups, /usr/bin/radicale]}
version: [radicale, --version]
config_files: [/etc/radicale/config]
