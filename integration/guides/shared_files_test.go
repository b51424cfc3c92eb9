package guides

import "roster/integration/rig/manual"

// onSharedFiles takes three hosts on which Postfix and Dovecot run to production.
func onSharedFiles() guide {
	g := guide{hosts: []string{"mail-1", "mail-2", "mail-3", "lb", "lb-b"}, before: (*site).runOnSharedFiles}.and(
		installPackage,
		step{page: install, section: "2."},
		step{page: install, section: "3."},
		step{page: sharedFiles, section: "1."},
		step{page: sharedFiles, section: "2.", with: "--act", then: func(s *site) {
			// A reader is slower than the agents' reports.
			for _, node := range s.nodes {
				s.until(node, "cat /var/lib/roster/agent/dovecot-peers.conf", `10\.0\.0\.1[123]`, 3)
			}
			s.aWrongConfigStaysAsItWas("mail-1")
		}},
		step{page: sharedFiles, section: "2.", with: "--users", then: func(s *site) {
			s.sh("mail-2", "cp -r /etc/dovecot before; roster agent enable --users --fence /etc/roster/fence --yes; diff -r before /etc/dovecot", "")
			s.sh("mail-2", "test $(stat -c %a /etc/dovecot/doveadm-password.conf) = 600", "")
			s.until("mail-1", "roster node list -o json", `"proven": *true`, 3)
			s.until("mail-1", "roster topology import", "users: by-name", 1)
		}},
		step{page: sharedFiles, section: "3.", with: "topology", then: func(s *site) {
			s.until("mail-1", "roster explain user ann@example.org", "of store nfs-1, on mail-1", 1)
		}},
		step{page: sharedFiles, section: "3.", with: "explain", then: func(s *site) { s.closeVerifier("mail-2") }},
	)
	return g.and(goingLive...).finally(func(s *site) {
		s.effort.AtMost(s.t, manual.Effort{Commands: 40, Lines: 30})
	})
}

// mailHost is a host whose users and mailboxes are in the shared folder. It knows nothing of Roster. The guides'
// hosts have no IPMI board, so the fence only answers; package users tests the real program.
const mailHost = `apt install postfix dovecot-imapd dovecot-lmtpd
install -d -m 777 /shared/mail
printf '%s:{PLAIN}` + password + `:65534:65534::/shared/mail/%s\n' ann@example.org ann ` + probe + ` probe >/etc/dovecot/users
sed -i 's/^!include auth-system/#&/; s/^#!include auth-passwdfile/!include auth-passwdfile/' /etc/dovecot/conf.d/10-auth.conf
install -m 600 tls.crt tls.key /etc/dovecot/private
cat >/etc/dovecot/local.conf <<END
mail_location = maildir:~/mail
ssl_cert = </etc/dovecot/private/tls.crt
ssl_key = </etc/dovecot/private/tls.key
service auth {
  unix_listener /var/spool/postfix/private/auth {
    user = postfix
  }
}
service lmtp {
  unix_listener /var/spool/postfix/private/dovecot-lmtp {
    user = postfix
  }
}
END
postconf mydestination=localhost virtual_mailbox_domains=example.org virtual_transport=lmtp:unix:private/dovecot-lmtp \
  'virtual_mailbox_maps=inline:{ann@example.org=1,` + probe + `=1}' smtpd_sasl_type=dovecot smtpd_sasl_path=private/auth \
  smtpd_tls_cert_file=/etc/dovecot/private/tls.crt smtpd_tls_key_file=/etc/dovecot/private/tls.key
postconf -M "submission/inet=submission inet n - y - - smtpd -o smtpd_tls_security_level=encrypt -o smtpd_sasl_auth_enable=yes"
postconf -P submission/inet/smtpd_relay_restrictions=permit_sasl_authenticated,reject
systemctl restart dovecot postfix
printf '#!/bin/sh\ntest "$1" = --action=status\n' | install /dev/stdin /usr/local/sbin/fence_ipmilan
`

func (s *site) runOnSharedFiles() {
	for _, node := range s.nodes {
		s.sh(node, mailHost, "")
	}
	s.open("587", s.nodes...)
	s.open("993", s.nodes...)
	s.changes = append(s.changes, "--storage local", "--storage nfs-1", "exec fence_ipmilan", "exec /usr/local/sbin/fence_ipmilan")
}

// aWrongConfigStaysAsItWas gives Dovecot a public namespace, with which the guard cannot work.
func (s *site) aWrongConfigStaysAsItWas(node string) {
	const enable, public = "roster agent enable --users", "/etc/dovecot/conf.d/99-public.conf"
	s.fails(node, enable, "--yes")
	s.sh(node, "cat >"+public+"; cp -r /etc/dovecot before", "namespace all {\n  type = public\n  prefix = all.\n}\n")
	s.fails(node, enable+" --yes", "is public")
	s.sh(node, "rm /etc/dovecot/doveadm-password.conf; diff -r before /etc/dovecot; rm "+public, "")
}
