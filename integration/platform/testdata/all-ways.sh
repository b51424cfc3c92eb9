#!/bin/bash
# Adds all protocols, a master user, a list of denied users, doveadm's HTTP API and more answers of quota-status.
set -eu
cd /etc/dovecot
echo 'boss:{PLAIN}test-word' >masters
(umask 077; echo 'doveadm_password = test-word' >password.conf)
echo 'zoe@example.test:' >denied

quota="quota_status_nouser = DUNNO not a user
quota_status_toolarge = 552 5.2.3 Too large"
if [[ $(dovecot --version) == 2.3* ]]; then
  masters='' denied='' path=args filter=mechanisms
  printf '%s\n' "plugin {" "$quota" "quota_max_mail_size = 1M" "}" >>local.conf
else
  masters=masters denied=denied path=passwd_file_path filter=mechanisms_filter
  printf '%s\n' "$quota" "quota_mail_size = 1M" >>local.conf
fi

cat >conf.d/99-passdbs.conf <<END
passdb $masters {
  driver = passwd-file
  $path = /etc/dovecot/masters
  master = yes
  result_success = continue
}
passdb $denied {
  driver = passwd-file
  $path = /etc/dovecot/denied
  deny = yes
  $filter = plain login
}
END

cat >>local.conf <<END
protocols = imap lmtp pop3 sieve submission
submission_relay_host = $BACKEND
!include_try password.conf
service submission-login {
  inet_listener submission {
    port = 1587
  }
}
service doveadm {
  inet_listener http {
    port = 8080
  }
}
# All wrong passwords come from one address.
auth_failure_delay = 0
service anvil {
  unix_listener anvil-auth-penalty {
    mode = 0
  }
}
END
