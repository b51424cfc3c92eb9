package presets

import (
	"errors"
	"fmt"
	"maps"
	"net"
	"net/textproto"
	"os"
	"regexp"
	"strings"
	"sync"
	"testing"

	"roster/integration/rig/cluster"
	"roster/integration/rig/netns"
	"roster/integration/rig/systemd"
	"roster/integration/rig/testmail"
)

// moverHost gives a host the settings that both nodes have. Neither relays for the other. Mail to
// port 2626 passes a content filter, which is the smtpd at port 10025. $0 is the test's address.
const moverHost = `
mkdir -m 1777 /srv/own; mkdir -m 700 /srv/broken; ln -s /srv/own /srv/mail
postconf myhostname=mx.lab.test mydestination=localhost inet_interfaces=all inet_protocols=ipv4 smtpd_peername_lookup=no \
  "mynetworks=127.0.0.0/8 $0" "relayhost=[$0]:2525" smtp_dns_support_level=disabled default_transport=smtp relay_transport=relay \
  in_flow_delay=0 always_bcc=archive@far.test 'header_checks=regexp:{{/^Subject: .*held/ HOLD}}' \
  virtual_alias_domains= 'virtual_alias_maps=inline:{{bob@lab.test=bob@lab.test,carl@far.test}}' \
  virtual_mailbox_domains=box.test virtual_mailbox_base=/srv/mail virtual_mailbox_maps=inline:{eve@box.test=eve/} \
  virtual_uid_maps=static:65534 virtual_gid_maps=static:65534
postconf -M '2626/inet=2626 inet n - y - - smtpd -o content_filter=smtp:[127.0.0.1]:10025' \
  '127.0.0.1:10025/inet=127.0.0.1:10025 inet n - y - - smtpd -o receive_override_options=no_address_mappings -o myhostname=filter.test'
systemctl start dovecot postfix
mv /etc/roster/agent.yaml /etc/roster/head.yaml
roster agent discover --storage local >/tmp/found.yaml
{ cat /etc/roster/head.yaml; sed -n '/^daemons:/,$p' /tmp/found.yaml; } >/etc/roster/agent.yaml
sed -i -E 's/^( *)- preset: postfix.*/&\n\1  routes_mail: true/' /etc/roster/agent.yaml # so that a drain needs no consent
systemctl start roster-agent
`

// outage makes the next hop, the filter and the mailboxes of a host fail.
const outage = `
nft add table inet outage; nft add chain inet outage out '{ type filter hook output priority 0; }'
nft add rule inet outage out tcp dport '{ 2525, 10025 }' reject with tcp reset
readlink /srv/mail >/srv/was; ln -sfn /srv/broken /srv/mail`

const repair = `nft delete table inet outage; ln -sfn "$(cat /srv/was)" /srv/mail`

// mover is a booted host with Postfix and Dovecot, as discovery has described them.
type mover struct {
	*systemd.Host
	id string
	on *netns.Host
}

func (m mover) sh(script string) string { return m.Run("sh", "-ec", script) }

// movers are the nodes mail-1 and mail-2, and the server to which they send.
type movers struct {
	*cluster.Cluster
	t        *testing.T
	from, to mover
	sink     *sink
}

func bootMovers(t *testing.T, network *netns.Network, root string) *movers {
	m := &movers{Cluster: cluster.New(t, cluster.Options{Host: netns.Hub, Members: 1}), t: t, sink: newSink(t, netns.Hub+":2525")}
	shared := t.TempDir()
	if err := os.Chmod(shared, 0o777); err != nil {
		t.Fatal(err)
	}
	for id, h := range map[string]*mover{"mail-1": &m.from, "mail-2": &m.to} {
		h.id, h.on = id, network.Host()
		all, certs := withDaemons(files(t, m.Cluster, h.on.Address), ""), m.Certs("agent", id)
		all["/etc/roster/agent.pem"], all["/etc/roster/agent-key.pem"] = read(t, certs.Cert), read(t, certs.Key)
		all["/etc/roster/agent.yaml"] = strings.Replace(all["/etc/roster/agent.yaml"], "mail-1", id, 1)
		h.Host = systemd.BootSharing(t, root, shared, h.on, all)
		h.Run("sh", "-ec", moverHost, netns.Hub)
	}
	t.Log(m.to.sh("cat /etc/roster/agent.yaml"))
	m.Until(bound, "both nodes are up", func(s *cluster.Status) error {
		return errors.Join(m.JSON(new(any), "node", "get", "mail-1"), m.JSON(new(any), "node", "get", "mail-2"))
	})
	topology := "name: mail\npolicy: {drain_delay: 0s}\npools:\n  - {name: mx, services: [smtp-inbound, smtp-outbound], all: true}\n"
	m.ApplyAccepting(m.File("mail.yaml", topology)).OK(t)
	m.bothServe()
	return m
}

func (m *movers) both() []mover { return []mover{m.from, m.to} }

func (m *movers) bothServe() {
	m.t.Helper()
	m.Until(bound, "both nodes serve", func(s *cluster.Status) error {
		if ready := s.Ready(); ready["smtp-inbound"] != 2 || ready["smtp-outbound"] != 2 {
			return fmt.Errorf("ready are %v: %s", ready, s.Sentences)
		}
		return nil
	})
}

// send sends one message for each subject.
func (m *movers) send(h mover, port, to string, subjects ...string) {
	m.t.Helper()
	session, err := testmail.Greet(net.JoinHostPort(h.on.Address, port))
	for i := 0; i < len(subjects) && err == nil; i++ {
		err = session.SendSubject(to, subjects[i])
	}
	if err != nil {
		m.t.Fatal(err)
	}
	_ = session.Quit()
}

// copies returns how often each recipient has each message whose subject begins with a word. The
// keys lack that word.
func (m *movers) copies(word string) map[string]int {
	all := m.sink.copies()
	for name, h := range map[string]mover{"mail-1": m.from, "mail-2": m.to} {
		place := name
		if h.sh("readlink /srv/mail") == "/shared" {
			if place = "mail-1"; name != place { // both see the files that mail-1 would have
				continue
			}
		}
		for line := range strings.Lines(h.sh("grep -Rh '^Subject: ' /srv/mail/ || true")) {
			all[strings.TrimSpace(strings.TrimPrefix(line, "Subject: "))+" in the mailbox on "+place]++
		}
	}
	own := make(map[string]int)
	for key, n := range all {
		if rest, is := strings.CutPrefix(key, word+" "); is {
			own[rest] = n
		}
	}
	return own
}

// sink is an SMTP server that takes all mail.
type sink struct {
	mu  sync.Mutex
	got map[string]int
}

func newSink(t *testing.T, address string) *sink {
	listener, err := net.Listen("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() })
	s := &sink{got: make(map[string]int)}
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			go s.serve(textproto.NewConn(conn))
		}
	}()
	return s
}

func (s *sink) copies() map[string]int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.got)
}

var subject = regexp.MustCompile(`(?m)^Subject: (.*)|\z`)

func (s *sink) serve(c *textproto.Conn) {
	defer c.Close()
	var recipients []string
	for answer := "220 sink.test"; c.PrintfLine("%s", answer) == nil; answer = "250 ok" {
		line, err := c.ReadLine()
		switch verb, rest, _ := strings.Cut(line, ":"); {
		case err != nil || verb == "QUIT":
			return
		case verb == "MAIL FROM":
			recipients = nil
		case verb == "RCPT TO":
			recipients = append(recipients, rest)
		case verb == "DATA":
			_ = c.PrintfLine("354 go on")
			text, err := c.ReadDotBytes()
			if err != nil {
				return
			}
			s.mu.Lock()
			for _, to := range recipients {
				s.got[fmt.Sprintf("%s for %s, filtered %d times", subject.FindSubmatch(text)[1], to, strings.Count(string(text), "by filter.test"))]++
			}
			s.mu.Unlock()
		}
	}
}
