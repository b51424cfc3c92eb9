#!/bin/bash
# Adds virtual users to Debian's config of Dovecot 2.3. It changes no limit.
set -eu
cd /etc/dovecot
getent passwd 5000 || echo 'vmail:x:5000:5000::/var/vmail:/usr/sbin/nologin' >>/etc/passwd
getent group 5000 || echo 'vmail:x:5000:' >>/etc/group
sed -i 's/^!include auth-system/#&/' conf.d/10-auth.conf
sed -i -E 's/^ssl_(cert|key) /#&/' conf.d/10-ssl.conf

cat >dovecot-sql.conf.ext <<END
driver = pgsql
connect = host=$BACKEND port=5432 dbname=postgres user=mail
password_query = SELECT email AS user, password FROM users WHERE email = '%u' AND active
user_query = SELECT '/var/vmail/%d/%n' AS home, 5000 AS uid, 5000 AS gid, '*:bytes=' || quota AS quota_rule FROM users WHERE email = '%u'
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
protocols = imap lmtp
listen = *
log_path = /var/log/dovecot.log
ssl = required
ssl_cert = </etc/ssl/mail.pem
ssl_key = </etc/ssl/mail.key
mail_location = maildir:~/Maildir
mmap_disable = yes
mail_fsync = always
mail_plugins = quota
auth_mechanisms = plain login
auth_cache_size = 10M
passdb {
  driver = $DIRECTORY
  args = /etc/dovecot/dovecot-$DIRECTORY.conf.ext
}
userdb {
  driver = $DIRECTORY
  args = /etc/dovecot/dovecot-$DIRECTORY.conf.ext
}
protocol lmtp {
  mail_plugins = quota sieve
}
plugin {
  quota = maildir:User quota
  quota_status_success = DUNNO
  quota_status_nouser = DUNNO
  quota_status_overquota = 552 5.2.2 Mailbox is full
  sieve_before = /etc/dovecot/junk.sieve
}
service quota-status {
  executable = quota-status -p postfix
  unix_listener /var/spool/postfix/private/quota-status {
    user = postfix
  }
}
service lmtp {
  unix_listener /var/spool/postfix/private/dovecot-lmtp {
    user = postfix
  }
}
service auth {
  unix_listener /var/spool/postfix/private/auth {
    user = postfix
  }
}
END

cat >junk.sieve <<END
require ["fileinto", "mailbox"];
if header :is "X-Spam" "yes" { fileinto :create "Junk"; }
END
touch -d '1 minute ago' junk.sieve # the compiled script must be newer
sievec junk.sieve
