#!/usr/bin/env bash
# Installs the Debian packages that Roster's tests use: Dovecot (IMAP), Postfix (SMTP),
# Apache (WebDAV), HAProxy, nginx, swaks to send mail by hand, ip, iptables and nft for tests in
# network namespaces, systemd-nspawn to boot whole systems there, mmdebstrap to install
# Debian in a folder, Chromium for the web page, Prometheus for promtool, and gRPC for the Python client.
#
# It installs only missing packages, and needs root and apt-get. Without them, it prints a
# message and exits with 0. Tests that need a missing daemon are skipped with a reason.
#
# In the tests of DNS, BIND, Knot and NSD are the secondaries, and Unbound is the resolver.
# Ansible runs the role in scripts/packages. shellcheck is for `make lint`, and gcc is for the race
# detector.
#
# The services of the packages are not started. Tests start their own instances in their
# own folders.
set -u -o pipefail

packages=(make gcc libc6-dev shellcheck openssl dovecot-imapd dovecot-pop3d dovecot-managesieved dovecot-lmtpd dovecot-submissiond postfix apache2 haproxy bind9 bind9-utils knot nsd unbound nginx-light libnginx-mod-stream prometheus swaks curl jq iproute2 iptables nftables systemd-container systemd-sysv mmdebstrap ansible-core python3-apt chromium python3-grpcio python3-protobuf protobuf-compiler-grpc libprotobuf-dev)
# What the mail hosts of integration/rig/platform depend on.
packages+=(postgresql mariadb-server slapd dovecot-{pgsql,mysql,ldap,sqlite,sieve,auth-lua} postfix-{pgsql,mysql,ldap,sqlite} sqlite3 opendkim rspamd postgrey fail2ban)
# The fences of the manual, a simulated IPMI board, and a simulated hypervisor.
packages+=(fence-agents ipmitool openipmi libvirt-clients)
# The types of the Python stubs, and the contexts of scripts that use Debian's Python.
packages+=(mypy-protobuf python3-yaml)

missing=()
for package in "${packages[@]}"; do
  if ! dpkg-query -W -f '${Status}' "$package" 2>/dev/null | grep -q 'ok installed'; then
    missing+=("$package")
  fi
done
if [ ${#missing[@]} -eq 0 ]; then
  exit 0
fi

say() { printf 'test daemons: %s\n' "$*" >&2; }
if ! command -v apt-get >/dev/null 2>&1; then
  say "no apt-get here; tests that need ${missing[*]} will skip"
  exit 0
fi
if [ "$(id -u)" -ne 0 ]; then
  say "not root; tests that need ${missing[*]} will skip (run this script as root to install them)"
  exit 0
fi

say "installing ${missing[*]}: the tests run real IMAP and SMTP daemons"
# This policy prevents packages from starting services during the installation. If the
# machine already has a policy, the script does not change it.
policy=/usr/sbin/policy-rc.d
if [ ! -e "$policy" ]; then
  printf '#!/bin/sh\nexit 101\n' >"$policy"
  chmod 755 "$policy"
  trap 'rm -f "$policy"' EXIT
fi
export DEBIAN_FRONTEND=noninteractive
install() { apt-get install -y -q --no-install-recommends "${missing[@]}"; }
if ! install >/tmp/roster-test-daemons.$$ 2>&1; then
  { apt-get update -q && install; } >/tmp/roster-test-daemons.$$ 2>&1
fi
code=$?
if [ $code -ne 0 ]; then
  tail -20 /tmp/roster-test-daemons.$$ >&2
  say "the installation failed; tests that need ${missing[*]} will skip"
fi
rm -f /tmp/roster-test-daemons.$$
exit 0
