#!/bin/bash
# Starts the daemons of a mail host.
set -eu
opendkim

if $RSPAMD; then sh -e /run/start-rspamd; fi

if $GREYLISTING; then
  chown postgrey: /var/lib/postgrey
  postgrey --daemonize --inet 127.0.0.1:10023 --pidfile /run/postgrey.pid
fi

touch -d '1 minute ago' /etc/postfix/*.cf # Postfix waits while a file is new
chown postfix /var/lib/postfix
install -D -m 644 -t /var/spool/postfix/etc /etc/{hosts,nsswitch.conf,resolv.conf,services}
postfix start
dovecot

if $FAIL2BAN; then
  rm -f /etc/fail2ban/jail.d/*
  cat >/etc/fail2ban/jail.local <<END
[DEFAULT]
backend = polling
banaction = nftables-multiport
ignoreip = $BALANCER
[dovecot]
enabled = true
logpath = /var/log/dovecot.log
[postfix]
enabled = true
logpath = /var/log/postfix.log
[postfix-sasl]
enabled = true
logpath = /var/log/postfix.log
END
  touch /var/log/{dovecot,postfix}.log
  mkdir /run/fail2ban
  fail2ban-client start
fi
