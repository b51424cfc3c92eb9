#!/bin/bash
# Makes Debian's Postfix an MX and a submission server in front of Dovecot, with OpenDKIM as its
# milter. It changes no limit, and keeps Debian's chroot.
set -eu
cd /etc/postfix

domains=example.test
if [ "$DIRECTORY" = sql ]; then
  table=proxy:pgsql
  server=("hosts = $BACKEND:5432" "dbname = postgres" "user = mail")
elif [ "$DIRECTORY" = mariadb ]; then
  table=proxy:mysql
  server=("hosts = $BACKEND:3306" "dbname = mail" "user = mail" "password = mail")
  printf '%s\n' "${server[@]}" "query = SELECT name FROM domains WHERE name = '%s'" >domains.cf
  domains=$table:/etc/postfix/domains.cf
fi

if [ "$DIRECTORY" != ldap ]; then
  printf '%s\n' "${server[@]}" "query = SELECT 1 FROM users WHERE email = '%s'" >users.cf
  printf '%s\n' "${server[@]}" "query = SELECT destination FROM aliases WHERE source = '%s'" >aliases.cf
else
  table=proxy:ldap
  server=("server_host = ldap://$BACKEND:389" "version = 3" "bind = no" "search_base = o=mail" "result_attribute = mail")
  printf '%s\n' "${server[@]}" "query_filter = (mail=%s)" >users.cf
  printf '%s\n' "${server[@]}" "query_filter = (mailLocalAddress=%s)" >aliases.cf
fi

greylisting=
if $GREYLISTING; then greylisting=", check_policy_service inet:127.0.0.1:10023"; fi

cat >main.cf <<END
compatibility_level = 3.6
myhostname = $NAME.example.test
mydestination = localhost
mynetworks = 127.0.0.0/8
inet_protocols = ipv4
maillog_file = /var/log/postfix.log
alias_maps = hash:/etc/aliases
recipient_delimiter = +
virtual_mailbox_domains = $domains
virtual_mailbox_maps = $table:/etc/postfix/users.cf
virtual_alias_maps = $table:/etc/postfix/aliases.cf
virtual_transport = lmtp:unix:private/dovecot-lmtp
smtpd_tls_security_level = may
smtpd_tls_cert_file = /etc/ssl/mail.pem
smtpd_tls_key_file = /etc/ssl/mail.key
smtpd_sasl_type = dovecot
smtpd_sasl_path = private/auth
smtpd_milters = inet:127.0.0.1:8891
smtpd_recipient_restrictions = check_policy_service unix:private/quota-status$greylisting
END

cat /usr/share/postfix/master.cf.dist - >master.cf <<END
submission inet n - y - - smtpd
  -o syslog_name=postfix/submission
  -o smtpd_tls_security_level=encrypt
  -o smtpd_sasl_auth_enable=yes
  -o smtpd_recipient_restrictions=permit_sasl_authenticated,reject
END

printf '%s\n' "Mode v" "Socket inet:8891@127.0.0.1" "PidFile /run/opendkim.pid" "Nameservers $BACKEND" >/etc/opendkim.conf
