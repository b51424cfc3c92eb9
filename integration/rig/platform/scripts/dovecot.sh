#!/bin/bash
# Adds virtual users to Debian's config of Dovecot, after the script for its series. It changes no limit.
set -eu
cd /etc/dovecot
getent passwd 5000 || echo 'vmail:x:5000:5000::/var/vmail:/usr/sbin/nologin' >>/etc/passwd
getent group 5000 || echo 'vmail:x:5000:' >>/etc/group
sed -i 's/^!include auth-system/#&/' conf.d/10-auth.conf
sed -i -E 's/^ssl_(server_)?(cert|key)(_file)? /#&/' conf.d/10-ssl.conf

cat >>local.conf <<END
protocols = imap lmtp
listen = *
log_path = /var/log/dovecot.log
ssl = required
mmap_disable = yes
mail_fsync = always
mail_plugins = quota
auth_mechanisms = plain login
auth_cache_size = 10M
protocol lmtp {
  mail_plugins = quota sieve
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

# The header is not X-Spam, because rspamd removes that from mail that it accepts.
cat >junk.sieve <<END
require ["fileinto", "mailbox"];
if header :is "X-Junk" "yes" { fileinto :create "Junk"; }
END
touch -d '1 minute ago' junk.sieve # the compiled script must be newer
sievec junk.sieve
