#!/bin/bash
# Begins local.conf with the settings that only Dovecot 2.4 takes.
set -eu
cd /etc/dovecot
sed -i '/^ *auth_username_format/d' conf.d/20-lmtp.conf # it drops the domain
sed -i -E '/^mail_(driver|home|path|inbox_path) /d' conf.d/10-mail.conf

if [ "$DIRECTORY" = sql ]; then
  cat >local.conf <<END
sql_driver = pgsql
pgsql $BACKEND {
  parameters {
    dbname = postgres
    user = mail
  }
}
END
elif [ "$DIRECTORY" = mariadb ]; then
  cat >local.conf <<END
sql_driver = mysql
mysql $BACKEND {
  dbname = mail
  user = mail
  password = mail
}
END
fi

if [ "$DIRECTORY" != ldap ]; then
  user_query="SELECT CONCAT(quota, 'B') AS quota_storage_size FROM users WHERE email = '%{user}'"
  if dpkg --compare-versions "$(dovecot --version | cut -d' ' -f1)" ge 2.4.5; then # it takes values of several lines
    user_query=$(printf '%s\n' '<<EOD' "${user_query/ FROM/$'\n'FROM}" EOD)
  fi
  cat >>local.conf <<END
passdb sql {
  query = SELECT email AS user, password FROM users WHERE email = '%{user}' AND active
}
userdb sql {
  query = $user_query
  iterate_query = SELECT email AS user FROM users
}
END
else
  cat >local.conf <<END
ldap_uris = ldap://$BACKEND:389
ldap_base = o=mail
passdb ldap {
  filter = (&(mail=%{user})(employeeType=active))
  default_password_scheme = PLAIN
  fields {
    user = %{ldap:mail}
    password = %{ldap:userPassword}
  }
}
userdb ldap {
  filter = (mail=%{user})
  fields {
    quota_storage_size = %{ldap:roomNumber}B
  }
  iterate_filter = (objectClass=inetOrgPerson)
  iterate_fields {
    user = %{ldap:mail}
  }
}
END
fi

cat >>local.conf <<END
ssl_server_cert_file = /etc/ssl/mail.pem
ssl_server_key_file = /etc/ssl/mail.key
mail_uid = 5000
mail_gid = 5000
mail_home = /var/vmail/%{user | domain}/%{user | username}
mail_driver = maildir
mail_path = ~/Maildir
quota user {
}
quota_storage_grace = 0
quota_status_success = DUNNO
quota_status_nouser = DUNNO
quota_status_overquota = 552 5.2.2 Mailbox is full
sieve_script junk {
  type = before
  path = /etc/dovecot/junk.sieve
}
sieve_script personal {
  path = ~/sieve
  active_path = ~/.dovecot.sieve
}
END
