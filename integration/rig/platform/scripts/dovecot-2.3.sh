#!/bin/bash
# Begins local.conf with the settings that only Dovecot 2.3 takes.
set -eu
cd /etc/dovecot

kind=$DIRECTORY driver=pgsql connect="port=5432 dbname=postgres user=mail"
if [ "$DIRECTORY" = mariadb ]; then kind=sql driver=mysql connect="dbname=mail user=mail password=mail"; fi

cat >dovecot-sql.conf.ext <<END
driver = $driver
connect = host=$BACKEND $connect
password_query = SELECT email AS user, password FROM users WHERE email = '%u' AND active
user_query = SELECT '/var/vmail/%d/%n' AS home, 5000 AS uid, 5000 AS gid, CONCAT('*:bytes=', quota) AS quota_rule FROM users WHERE email = '%u'
iterate_query = SELECT email AS user FROM users
END

cat >dovecot-ldap.conf.ext <<END
uris = ldap://$BACKEND:389
base = o=mail
default_pass_scheme = PLAIN
pass_filter = (&(mail=%u)(employeeType=active))
pass_attrs = mail=user, userPassword=password
user_filter = (mail=%u)
user_attrs = =home=/var/vmail/%d/%n, =uid=5000, =gid=5000, roomNumber=quota_rule=*:bytes=%\$
iterate_filter = (objectClass=inetOrgPerson)
iterate_attrs = mail=user
END

cat >local.conf <<END
ssl_cert = </etc/ssl/mail.pem
ssl_key = </etc/ssl/mail.key
mail_location = maildir:~/Maildir
passdb {
  driver = $kind
  args = /etc/dovecot/dovecot-$kind.conf.ext
}
userdb {
  driver = $kind
  args = /etc/dovecot/dovecot-$kind.conf.ext
}
plugin {
  quota = maildir:User quota
  quota_status_success = DUNNO
  quota_status_nouser = DUNNO
  quota_status_overquota = 552 5.2.2 Mailbox is full
  sieve_before = /etc/dovecot/junk.sieve
}
END
