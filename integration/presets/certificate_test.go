package presets

import (
	"fmt"
	"testing"
	"time"

	"roster/integration/rig/cluster"
	"roster/integration/rig/netns"
	"roster/integration/rig/renewal"
	"roster/integration/rig/require"
	"roster/integration/rig/systemd"
	"roster/integration/rig/testcert"
	"roster/proto/reasons"
)

func TestTheAgentFindsAndReloadsTheCertificatesOfDebian13(t *testing.T) {
	require.Slow(t)
	require.Systemd(t)
	root := systemd.Install(t, "trixie", postfixAndDovecotPackages)
	network, inside := netns.Enter(t)
	if !inside {
		return
	}
	c := cluster.New(t, cluster.Options{Host: netns.Hub, Members: 1})
	on := network.Host()
	h := systemd.BootFrom(t, root, on, withDaemons(files(t, c, on.Address), fmt.Sprintf(`daemons:
  - {preset: dovecot, storage: local, services: [{name: imap, endpoints: [{host: %[1]s, port: 993, tls: implicit}]}]}
  - {preset: postfix, services: [{name: smtp-inbound, endpoints: [{host: %[1]s, port: 25, tls: starttls}]}]}
`, on.Address)))
	renew := func(left time.Duration) {
		pair := testcert.New(left)
		h.Run("sh", "-ec", `echo "$1" >/etc/ssl/certs/ssl-cert-snakeoil.pem; echo "$2" >/etc/ssl/private/ssl-cert-snakeoil.key`, "sh", pair.Certificate, pair.Key)
	}
	renew(time.Hour)
	h.Run("postconf", "myhostname=mail.test", "inet_interfaces=all", "smtpd_peername_lookup=no", "smtpd_tls_security_level=may",
		"smtpd_tls_cert_file=/etc/ssl/certs/ssl-cert-snakeoil.pem", "smtpd_tls_key_file=/etc/ssl/private/ssl-cert-snakeoil.key")
	h.Run("systemctl", "start", "roster-agent")
	both, dovecot := renewal.Site{Cluster: c, Daemons: []string{"dovecot", "postfix"}}, renewal.Site{Cluster: c, Daemons: []string{"dovecot"}}
	both.Says("ok", reasons.MailCertificate, "ends_soon")
	dovecot.Says("ok", reasons.MailCertificateReload)

	h.Run("sh", "-ec", "echo 'shutdown_clients = no' >/etc/dovecot/conf.d/99-roster.conf")
	apply(t, c, "imap", "smtp-inbound")
	renew(testcert.Month)
	both.Fine()
}
