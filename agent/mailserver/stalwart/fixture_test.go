package stalwart_test

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"testing"

	"roster/agent/daemon"
	"roster/agent/host/procfs"
	"roster/agent/mailserver/stalwart"
	"roster/integration/rig/loopback"
	"roster/integration/rig/program"
)

var imapOpen = daemon.Set{"imap": daemon.Open}

// imapNode returns a host of 0.16 with IMAP, and with HTTP at the returned port.
func imapNode(t *testing.T, operator func(settings)) (n *node, web int) {
	ports := loopback.Ports(t, 2)
	return newNode(t, specOf(t, claim("imap", ports[0])), func(s settings) { s.listener("http", ports[1]); operator(s) }), ports[1]
}

func (s settings) update(kind string, changes program.Object) {
	s.t.Helper()
	if err := s.Update(kind, "singleton", changes); err != nil {
		s.t.Fatal(err)
	}
}

// users creates the default domain and accounts. The account boss is an administrator.
func (s settings) users(names ...string) (domain string) {
	domain = s.create("x:Domain", program.Object{"name": "example.test"})
	s.update("x:SystemSettings", program.Object{"defaultHostname": "mail.example.test", "defaultDomainId": domain})
	for _, name := range names {
		s.account(domain, name, map[bool]string{true: "Admin", false: "User"}[name == "boss"], password)
	}
	return domain
}

func (s settings) account(domain, name, role, secret string) {
	s.create("x:Account", program.Object{"@type": "User", "name": name, "domainId": domain, "roles": program.Object{"@type": role},
		"credentials": program.Object{"0": program.Object{"@type": "Password", "secret": program.CheapHash(secret)}}})
}

type checker interface{ Check(context.Context) error }

func (n *node) works(d checker) {
	n.Helper()
	n.eventually("the check passes", func() error { return d.Check(n.Context()) })
}

func (n *node) manage() settings {
	return settings{program.Settings{Base: fmt.Sprint("http://127.0.0.1:", n.config.GetManagementPort()), Password: password}, n.server, n.T, ""}
}

func (n *node) variable(d *stalwart.Driver, name string) string {
	id, _ := procfs.Find(int(n.observe(d).PID))
	return id.Environment(name)
}

// status returns the answer to a login from 127.0.0.2, which Stalwart does not take for this host.
func status(port int, user string) int {
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 0, 0, 2)}}
	client := http.Client{Transport: &http.Transport{DialContext: dialer.DialContext, DisableKeepAlives: true}}
	r, _ := http.NewRequest(http.MethodGet, "http://"+loopback.Address(port)+"/jmap/session", nil)
	r.SetBasicAuth(user, password)
	got, err := client.Do(r)
	if err != nil {
		return 0
	}
	_ = got.Body.Close()
	return got.StatusCode
}
