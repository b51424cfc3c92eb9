package presets

import (
	"errors"
	"fmt"
	"net"
	"net/smtp"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"roster/integration/await"
	"roster/integration/cluster"
	"roster/integration/netns"
	"roster/integration/require"
	"roster/integration/systemd"
)

func TestPostfixAndDovecotOnDebian12(t *testing.T) {
	require.Slow(t)
	postfixAndDovecot(t, "bookworm", "postfix@postfix-out.service")
}

func TestPostfixAndDovecotOnDebian13(t *testing.T) {
	require.Slow(t)
	postfixAndDovecot(t, "trixie", "postfix@out.service")
}

// install returns the root folder of a Debian release with the daemons. A test that runs
// again in its own network cannot reach the archive, and gets the folder from a variable.
func install(t *testing.T, release string) string {
	variable := "ROSTER_TEST_" + strings.ToUpper(release)
	if root := os.Getenv(variable); root != "" {
		return root
	}
	root := filepath.Join(t.TempDir(), release)
	if out, err := exec.Command("mmdebstrap", "--variant=minbase", "--dpkgopt=force-unsafe-io",
		"--include=systemd,systemd-sysv,dbus,netbase,procps,nftables,ssl-cert,postfix,dovecot-imapd,dovecot-lmtpd", release, root).CombinedOutput(); err != nil {
		t.Skipf("Debian cannot be installed here: %v\n%s", err, out[max(0, len(out)-1000):])
	}
	t.Setenv(variable, root)
	return root
}

// mailHost sets up postscreen, logins and delivery through Dovecot, a port with the PROXY
// protocol that trusts only a balancer, and a second Postfix, whose unit is $0.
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
  inet_listener proxied {
    port = 1143
    haproxy = yes
  }
}
mail_location = maildir:/srv/mail/%n
END
dovecot --version | grep -q '^2\.3' || sed -i -e /^auth_username_format/d \
  -e 's|^mail_location.*|mail_driver = maildir\nmail_inbox_path =\nmail_path = /srv/mail/%{user}|' /etc/dovecot/conf.d/99-test.conf
postconf myhostname=mail.test mydestination=mail.test inet_interfaces=all inet_protocols=all smtpd_peername_lookup=no \
  smtpd_sasl_type=dovecot smtpd_sasl_path=private/auth mailbox_transport=lmtp:unix:private/dovecot-lmtp \
  postscreen_greet_action=enforce postscreen_access_list= default_transport=smtp relay_transport=relay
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
    services: [{name: imap, endpoints: [{host: %[1]s, port: 143}, {host: %[1]s, port: 1143, proxy_protocol: v2}]}]
  - preset: postfix
    keep_running: false
    services:
      - {name: smtp-inbound, endpoints: [{host: %[1]s, port: 25}]}
      - {name: submission, endpoints: [{host: %[1]s, port: 587}, {host: "::1", port: 587}]}
  - preset: postfix
    name: out
    systemd: {unit: %[2]s}
    services: [{name: smtp-outbound, endpoints: [{host: %[1]s, port: 2525}]}]
`

func postfixAndDovecot(t *testing.T, release, second string) {
	require.Systemd(t)
	root := install(t, release)
	network, inside := netns.Enter(t)
	if !inside {
		return
	}
	c := cluster.New(t, cluster.Options{Host: netns.Hub, Members: 1})
	on := network.Host()
	all := files(t, c, on.Address)
	head, _, _ := strings.Cut(all["/etc/roster/agent.yaml"], "daemons:")
	all["/etc/roster/agent.yaml"] = head + fmt.Sprintf(mailHostDaemons, on.Address, second)
	h := systemd.BootFrom(t, root, on, all)
	h.Run("sh", "-ec", mailHost, second)
	h.Run("systemctl", "start", "roster-agent")
	until := func(what, script string) {
		t.Helper()
		await.Within(t, bound, 200*time.Millisecond, what, func() error {
			if out, err := h.Command("sh", "-c", script).CombinedOutput(); err != nil {
				return errors.Join(err, errors.New(string(out)))
			}
			return nil
		})
	}
	pids := func(unit string) string { return h.Run("systemctl", "show", "--property=InvocationID", unit) }
	dovecot, out := pids("dovecot"), pids(second)
	apply(t, c, "imap", "smtp-inbound", "submission", "smtp-outbound")

	apply(t, c, "submission", "smtp-outbound")
	refused(t, on, "imap")()
	// PlainAuth needs the name localhost to send a password without TLS.
	conn, err := net.Dial("tcp", net.JoinHostPort(on.Address, "587"))
	if err != nil {
		t.Fatal(err)
	}
	client, err := smtp.NewClient(conn, "localhost")
	if err == nil {
		err = errors.Join(client.Auth(smtp.PlainAuth("", "ann", "secret", "localhost")), client.Quit())
	}
	if err != nil || pids("dovecot") != dovecot {
		t.Fatalf("a login without imap: %v; Dovecot has %s, before %s", err, pids("dovecot"), dovecot)
	}

	apply(t, c, "smtp-outbound")
	until("Dovecot is stopped after the first Postfix", "! systemctl is-active dovecot")
	h.Run("sh", "-c", "echo text | sendmail ann@mail.test")
	until("mail from sendmail is delivered", "find /srv/mail/ann -path '*/new/*' | grep .")
	if pids(second) != out {
		t.Errorf("the second Postfix has %s, before %s", pids(second), out)
	}

	apply(t, c, "imap", "smtp-outbound")
	check, err := os.ReadFile("../../agent/daemon/preset/dovecot-check.sh")
	if err != nil {
		t.Fatal(err)
	}
	h.Run("sh", "-c", string(check))
	h.Run("mv", "/srv/mail", "/srv/lost")
	if h.Command("sh", "-c", string(check)).Run() == nil {
		t.Error("the check passes without the mail store")
	}
}
