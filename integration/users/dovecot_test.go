package users

import (
	"strings"
)

const (
	included      = "/var/lib/roster/agent/dovecot-users.conf"
	localConf     = "/etc/dovecot/local.conf"
	databasesConf = "/etc/dovecot/conf.d/auth-sql.conf.ext"
)

const commonSettings = `protocols = imap pop3 lmtp
listen = *
log_path = /shared/log/NAME.dovecot
mmap_disable = yes
mail_fsync = always
mail_home = ` + mailRoot + `/USER
auth_cache_size = 10M
postmaster_address = postmaster@example.org
service lmtp {
  process_min_avail = 3
  inet_listener lmtp {
    port = 24
  }
}
`

const settings23 = `disable_plaintext_auth = no
mail_location = FORMAT:~/mail
service imap-login {
  service_count = 0
}
service pop3-login {
  service_count = 0
}
`

const settings24 = `auth_allow_cleartext = yes
mail_driver = FORMAT
mail_path = ~/mail
service imap-login {
  restart_request_count = unlimited
}
`

const (
	passwordQuery = "SELECT password FROM users WHERE email = 'USER' AND active"
	userQuery     = "SELECT 65534 AS uid, 65534 AS gid FROM users WHERE email = 'USER'"
	iterateQuery  = "SELECT email AS user FROM users"
)

const queries23 = `driver = sqlite
connect = /shared/users.db
password_query = ` + passwordQuery + `
user_query = ` + userQuery + `
iterate_query = ` + iterateQuery + `
`

const databases24 = `sql_driver = sqlite
sqlite_path = /shared/users.db
sqlite_journal_mode = delete
passdb sql {
  query = ` + passwordQuery + `
}
userdb sql {
  query = ` + userQuery + `
  iterate_query = ` + iterateQuery + `
}
`

// configure changes Debian's config of Dovecot to the platform's users on the shared store. It knows nothing of Roster.
func (s *fixture) configure(h *host, format string) {
	s.t.Helper()
	h.write("/etc/dovecot/conf.d/10-auth.conf", "!include "+databasesConf)
	settings, user := settings23, "%u"
	if strings.HasPrefix(h.sh("dovecot --version"), "2.4") {
		settings, user = settings24, "%{user}"
		h.write(databasesConf, strings.ReplaceAll(databases24, "USER", user))
		h.sh("sed -i '/^ *auth_username_format/d; /^mail_inbox_path/d' /etc/dovecot/conf.d/{20-lmtp,10-mail}.conf")
	} else {
		h.write("/etc/dovecot/dovecot-sql.conf.ext", strings.ReplaceAll(queries23, "USER", user))
	}
	h.write(localConf, strings.NewReplacer("NAME", h.name, "FORMAT", format, "USER", user).Replace(commonSettings+settings))
}

const passwordConf = "/etc/dovecot/doveadm-password.conf"

// guard adds the operator's lines to Dovecot's config, and reloads it.
func (h *host) guard() {
	h.t.Helper()
	h.until("test -e " + included)
	h.sh("sed -i -E '/^(passdb|userdb) /a result_success = continue-ok' " + databasesConf)
	h.sh("(umask 077; echo 'doveadm_password = walnut' >" + passwordConf + ")")
	h.addTo(localConf, "login_trusted_networks = 10.77.0.8/29\n!include_try "+passwordConf+"\n!include "+included)
	h.sh("doveconf -n >/dev/null; doveadm reload || true") // on a new node, the agent has stopped Dovecot
}

// turnOn takes nodes with active agents to one node for each user, behind HAProxy.
func (s *fixture) turnOn() {
	s.t.Helper()
	for _, h := range s.nodes {
		h.guard()
	}
	s.apply("by-name")
	s.awaitOwners(s.nodes...)
	s.balance()
}

// claimProxy tells the agents that a proxy keeps each user on one node. Otherwise a pool needs `users`.
func (s *fixture) claimProxy() {
	s.t.Helper()
	for _, h := range s.nodes {
		h.sh(`sed -i -E 's/^( *)storage: .*/&\n\1user_proxy: true/' /etc/roster/agent.yaml; systemctl reload roster-agent`)
	}
}
