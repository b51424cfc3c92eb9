#!/bin/bash
# Adds rspamd to Postfix's milters. It scans only by rules, since most of its modules ask servers on the internet.
set -eu
$RSPAMD || exit 0
cd /etc/rspamd
mkdir -p local.d override.d
install -d -o _rspamd /run/rspamd /var/lib/rspamd
install -o _rspamd /dev/null /var/log/rspamd.log

printf '%s\n' org test >suffixes # the full list takes minutes to compile
echo 'filters = "regexp"; disable_hyperscan = true; disable_monitoring = true; url_tld = "/etc/rspamd/suffixes";' >local.d/options.inc
for file in modules.d/*.conf; do
  case ${file##*/} in
  milter_headers.conf | regexp.conf) ;;
  *) echo 'enabled = false;' >"override.d/${file##*/}" ;;
  esac
done
: >statistic.conf
echo 'filename = "/var/log/rspamd.log";' >local.d/logging.inc
echo 'use = ["x-spam-status"]; skip_local = false; skip_authenticated = false;' >local.d/milter_headers.conf
echo 'reject = 150; add_header = 100; greylist = null;' >local.d/actions.conf
echo 'upstream "local" { default = yes; self_scan = yes; }' >local.d/worker-proxy.inc
echo 'enabled = false;' >local.d/worker-normal.inc

cat >/run/start-rspamd <<'END'
setsid rspamd -f -u _rspamd -g _rspamd >>/var/log/rspamd.out 2>&1 &
echo $! >/run/rspamd.pid
timeout 60 sh -c 'until ss -Htln sport 11332 | grep -q .; do sleep 0.1; done'
END

postconf "smtpd_milters = $(postconf -h smtpd_milters) inet:127.0.0.1:11332"
