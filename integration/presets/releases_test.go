package presets

import (
	"errors"
	"fmt"
	"net"
	"testing"

	"roster/integration/rig/cluster"
	"roster/integration/rig/netns"
	"roster/integration/rig/require"
	"roster/integration/rig/systemd"
	"roster/integration/rig/testmail"
	"roster/proto/reasons"
)

func TestPostfixAndDovecotOnDebian12(t *testing.T) {
	require.Slow(t)
	postfixAndDovecot(t, "bookworm", "postfix@postfix-out.service")
}

func TestPostfixAndDovecotOnDebian13(t *testing.T) {
	require.Slow(t)
	postfixAndDovecot(t, "trixie", "postfix@out.service")
}

const (
	postfixAndDovecotPackages = "postfix,dovecot-imapd,dovecot-lmtpd"
	cyrusAndRadicalePackages  = "cyrus-imapd,radicale"
)

// mailHost sets up postscreen (without a banner in Debian 13), logins and delivery through
// Dovecot, a port with the PROXY protocol that trusts only a balancer, and a second Postfix,
// whose unit is $0.
const mailHost = `
useradd -m ann; echo ann:secret | chpasswd
mkdir -m 1777 /srv/mail
cat >/etc/dovecot/conf.d/99-test.conf <<END
auth_username_format = %Ln
haproxy_trusted_networks = 192.0.2.1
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
service imap-login {
  service_count = 0
  inet_listener proxied {
    port = 1143
    haproxy = yes
  }
}
mail_location = maildir:/srv/mail/%n
END
dovecot --version | grep -q '^2\.3' || sed -i -e /^auth_username_format/d -e 's/service_count = 0/restart_request_count = unlimited/' \
  -e 's|^mail_location.*|mail_driver = maildir\nmail_inbox_path =\nmail_path = /srv/mail/%{user}|' /etc/dovecot/conf.d/99-test.conf
postconf myhostname=mail.test mydestination=mail.test inet_interfaces=all inet_protocols=all smtpd_peername_lookup=no \
  smtpd_sasl_type=dovecot smtpd_sasl_path=private/auth mailbox_transport=lmtp:unix:private/dovecot-lmtp \
  postscreen_greet_action=drop postscreen_access_list= default_transport=smtp relay_transport=relay
grep -q bookworm /etc/os-release || postconf postscreen_greet_banner=
postfix check
postmulti -e init
postmulti -I postfix-out -e create
postconf -M 'smtp/inet=smtp inet n - n - 1 postscreen' 'smtpd/pass=smtpd pass - - n - - smtpd' \
  'submission/inet=submission inet n - y - - smtpd -o smtpd_sasl_auth_enable=yes'
postconf -c /etc/postfix-out -MX smtp/inet
postconf -c /etc/postfix-out -M '2525/inet=2525 inet n - n - - smtpd'
postconf -c /etc/postfix-out master_service_disable= inet_interfaces=all inet_protocols=all myhostname=out.test smtpd_peername_lookup=no \
  smtpd_relay_restrictions=permit_mynetworks,reject
postmulti -i postfix-out -e enable
systemctl daemon-reload
systemctl start dovecot postfix "$0"
`

const mailHostDaemons = `daemons:
  - preset: dovecot
    storage: nfs-1
    services: [{name: imap, endpoints: [{host: %[1]s, port: 143}, {host: "%[3]s", port: 143}, {host: %[1]s, port: 1143, proxy_protocol: v2}]}]
  - preset: postfix
    keep_running: false
    services:
      - {name: smtp-inbound, endpoints: [{host: %[1]s, port: 25}]}
      - {name: submission, endpoints: [{host: %[1]s, port: 587}, {host: "%[3]s", port: 587}]}
  - preset: postfix
    name: out
    systemd: {unit: %[2]s}
    services: [{name: smtp-outbound, endpoints: [{host: %[1]s, port: 2525}]}]
`

func postfixAndDovecot(t *testing.T, release, second string) {
	require.Systemd(t)
	root := systemd.Install(t, release, postfixAndDovecotPackages)
	network, inside := netns.Enter(t)
	if !inside {
		return
	}
	c := cluster.New(t, cluster.Options{Host: netns.Hub, Members: 1})
	on := network.Host()
	h := systemd.BootFrom(t, root, on, withDaemons(files(t, c, on.Address), fmt.Sprintf(mailHostDaemons, on.Address, second, on.IPv6)))
	h.Run("sh", "-ec", mailHost, second)
	h.Run("systemctl", "start", "roster-agent")
	pids := func(unit string) string { return h.Run("systemctl", "show", "--property=InvocationID", unit) }
	dovecot, out := pids("dovecot"), pids(second)
	apply(t, c, "imap", "smtp-inbound", "submission", "smtp-outbound")
	healthy(t, c, h)
	if h.Command("sh", "-c", "journalctl | grep PREGREET").Run() == nil {
		t.Error("the probe talked before postscreen's greeting")
	}
	proxyOnly(t, h, on)

	// A session over IPv6 is counted, and outlives the closing of its port.
	session, err := net.Dial("tcp", net.JoinHostPort(on.IPv6, "143"))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = session.Close() }()
	apply(t, c, "submission", "smtp-outbound")
	refused(t, on, "imap")()
	refusedAt(t, on.IPv6, "imap")()
	c.Until(bound, "the drain waits for the session", func(s *cluster.Status) error {
		var answer struct{ Reasons cluster.Reasons }
		if _ = c.JSON(&answer, "node", "ok-to-stop", "mail-1"); !answer.Reasons.Include(reasons.LeftOnNode, "imap=1") {
			return errors.New(answer.Reasons.String())
		}
		return nil
	})
	_ = session.Close()
	client, err := testmail.Dialer{Patience: bound}.SMTP(net.JoinHostPort(on.IPv6, "587"))
	if err == nil {
		err = errors.Join(client.Login("ann", "secret"), client.Quit())
	}
	if err != nil || pids("dovecot") != dovecot {
		t.Fatalf("a login without imap: %v; Dovecot has %s, before %s", err, pids("dovecot"), dovecot)
	}

	apply(t, c, "smtp-outbound")
	until(t, h, "Dovecot is stopped after the first Postfix", "! systemctl is-active dovecot")
	h.Run("sh", "-c", "echo text | sendmail ann@mail.test")
	until(t, h, "mail from sendmail is delivered", "find /srv/mail/ann -path '*/new/*' | grep .")
	if pids(second) != out {
		t.Errorf("the second Postfix has %s, before %s", pids(second), out)
	}

	apply(t, c, "imap", "smtp-outbound")
	until(t, h, "the agent's check has seen the mail store", `grep '"WasRead": true' /var/lib/roster/agent/daemons/dovecot/check-place.json`)
	h.Run("systemctl", "stop", "roster-agent")
	h.Run("mv", "/srv/mail", "/srv/lost")
	if d := inspect(t, h)[0]; d.Works == nil || *d.Works {
		t.Errorf("without the mail store: %+v", d)
	}
	h.Run("sh", "-ec", `mv /srv/lost /srv/mail; cd /var/lib/roster/agent/daemons/dovecot; rm check-place.json
roster agent check >/tmp/out || true; grep "Its check passes" /tmp/out
test ! -e check-place.json`)
}

// proxyOnly probes a service whose only ports expect the PROXY protocol.
func proxyOnly(t *testing.T, h *systemd.Host, on *netns.Host) {
	t.Helper()
	h.Run("sh", "-ec", `sed '/^daemons:/q' /etc/roster/agent.yaml >/etc/roster/proxy.yaml; echo "$0" >>/etc/roster/proxy.yaml`, fmt.Sprintf(
		`  - {preset: dovecot, storage: nfs-1, user_proxy: true, services: [{name: imap, endpoints: [{host: %s, port: 1143, proxy_protocol: v2}, {host: "%s", port: 1143, proxy_protocol: v1}]}]}`,
		on.Address, on.IPv6))
	if d := inspect(t, h, "--config", "/etc/roster/proxy.yaml")[0]; len(d.Notices) != 2 || d.Notices[0].Unknown != "health" {
		t.Errorf("only the balancer is trusted: %+v", d)
	}
	h.Run("sh", "-ec", `sed -i 's/192.0.2.1/& 127.0.0.1 ::1/' /etc/dovecot/conf.d/99-test.conf; doveadm reload`)
	until(t, h, "the probe comes from the trusted loopback address", "roster agent check --config /etc/roster/proxy.yaml")
}

func TestTheProcessDriverRunsPostfixAndDovecotOnDebian13(t *testing.T) {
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
  - {preset: dovecot, driver: process, storage: nfs-1, services: [{name: imap, endpoints: [{host: %[1]s, port: 143}]}]}
  - {preset: postfix, driver: process, services: [{name: smtp-inbound, endpoints: [{host: %[1]s, port: 25}]}]}
`, on.Address)))
	h.Run("sh", "-ec", "useradd -m ann; postconf myhostname=mail.test mydestination=mail.test inet_interfaces=all smtpd_peername_lookup=no smtpd_tls_security_level=none; newaliases")
	h.Run("systemctl", "start", "roster-agent")
	apply(t, c, "imap", "smtp-inbound")
	healthy(t, c, h)
	if err := testmail.SendMail(net.JoinHostPort(on.Address, "25"), "ann@mail.test", "some text"); err != nil {
		t.Fatal(err)
	}
	until(t, h, "the mail is delivered", "grep text /var/mail/ann")
}

func TestCyrusAndRadicaleOnDebian13(t *testing.T) {
	require.Slow(t)
	require.Systemd(t)
	root := systemd.Install(t, "trixie", cyrusAndRadicalePackages)
	network, inside := netns.Enter(t)
	if !inside {
		return
	}
	for _, driver := range []string{"systemd", "process"} {
		c := cluster.New(t, cluster.Options{Host: netns.Hub, Members: 1})
		on := network.Host()
		h := systemd.BootFrom(t, root, on, withDaemons(files(t, c, on.Address), fmt.Sprintf(`daemons:
  - {preset: cyrus, driver: %[2]s, services: [{name: imap, endpoints: [{host: %[1]s, port: 143}]}]}
  - {preset: radicale, driver: %[2]s, storage: local, services: [{name: webdav, endpoints: [{host: %[1]s, port: 5232}]}]}
`, on.Address, driver)))
		h.Run("sh", "-ec", `printf '[server]\nhosts = 0.0.0.0:5232\n[auth]\ntype = none\n[storage]\nfilesystem_folder = /var/lib/radicale/collections\n' >/etc/radicale/config
chown -R radicale: /var/lib/radicale
sed -i -E 's/^\s*(nntp|pop3|http)\s/#&/' /etc/cyrus.conf`)
		h.Run("systemctl", "start", "roster-agent")
		apply(t, c, "imap", "webdav")
		healthy(t, c, h)
		h.Run("sh", "-ec", "mv /var/spool/cyrus/mail /var/spool/cyrus/lost; mv /var/lib/radicale/collections /var/lib/radicale/lost")
		for _, d := range inspect(t, h) {
			if d.Works == nil || *d.Works {
				t.Errorf("%s, without its store: %+v", driver, d)
			}
		}
	}
}
