package stalwart_test

import (
	"bufio"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"roster/agent/daemon"
	"roster/agent/mailserver/stalwart"
	"roster/agent/mailserver/stalwart/admin"
	"roster/agent/mailserver/stalwart/local"
	"roster/agent/mailserver/stalwart/registry"
	"roster/integration/rig/netns"
	"roster/integration/rig/program"
	"roster/integration/rig/require"
)

// finish does what a worker does, until the driver has nothing left to do.
func (n *node) finish(d *stalwart.Driver) (o daemon.Observation) {
	n.Helper()
	n.works(d)
	n.eventually("the driver has finished", func() error {
		if o = n.observe(d); o.Unfinished {
			n.set(d, imapOpen)
			return fmt.Errorf("observed %+v", o)
		}
		return nil
	})
	return o
}

// knows returns what Stalwart's settings say about an address.
func (n *node) knows(d *stalwart.Driver, address string) (as []string) {
	n.Helper()
	c := registry.Client{Client: admin.WithSecret("http://127.0.0.1:"+n.variable(d, local.PortVariable), "admin", password)}
	system, err := c.Singleton(n.Context(), registry.System)
	allowed, err2 := c.All(n.Context(), registry.AllowedIP)
	limits, err3 := c.All(n.Context(), registry.InboundThrottle)
	n.must(errors.Join(err, err2, err3))
	if system.Inner("proxyTrustedNetworks").Has(address) {
		as = append(as, "proxy")
	}
	if slices.ContainsFunc(allowed, func(o registry.Object) bool { return o.Text("address") == address }) {
		as = append(as, "never banned")
	}
	for _, limit := range limits {
		if strings.Contains(limit.Inner("match").Text("else"), "'"+address+"'") {
			as = append(as, "without a limit")
		}
	}
	return as
}

// greeted connects to IMAP, sends a first line unless that is empty, and reads the greeting.
func greeted(t *testing.T, from *netns.Host, first string) net.Conn {
	t.Helper()
	conn, err := from.Dial(netns.Hub + ":1143")
	if err != nil {
		t.Fatal(err)
	}
	_ = conn.SetDeadline(time.Now().Add(patience))
	fmt.Fprint(conn, first)
	if line, err := bufio.NewReader(conn).ReadString('\n'); !strings.HasPrefix(line, "* OK") {
		t.Fatalf("the greeting is %q: %v", line, err)
	}
	return conn
}

func TestContractTheSettingsFollowTheCallersAndNoSessionEnds(t *testing.T) {
	require.Real(t)
	t.Parallel()
	network, inside := netns.Enter(t)
	if !inside {
		return
	}
	const operators, verifier = "10.9.9.9", "10.9.9.20"
	client, balancer := network.Host(), network.Host()
	spec := specOf(t, claim("imap", 1143))
	spec.Services[0].Endpoints[0].Host = netns.Hub
	callers, current := daemon.Callers{}, true
	spec.Callers = func() (daemon.Callers, bool) { return callers, current }
	n := newNode(t, spec, func(s settings) {
		s.users("boss")
		s.create("x:MtaInboundThrottle", program.Object{"description": "senders", "enable": true, "key": program.Object{"senderDomain": true},
			"match": program.Object{"else": "true"}, "rate": program.Object{"count": 25, "period": 3600000}})
		s.create("x:AllowedIp", program.Object{"address": operators})
	})
	delete(n.config.Env, "FAKE_ADDRESS") // other hosts connect
	d := n.driver()
	stalwart.ShortenStop(d)
	expect := func(address string, want ...string) {
		t.Helper()
		if got := n.knows(d, address); !slices.Equal(got, want) {
			t.Errorf("Stalwart has %s as %q, want %q", address, got, want)
		}
	}
	admits := func() bool { return len(d.Admission(t.Context()).Balancers) > 0 }
	n.set(d, imapOpen)
	first := n.finish(d)
	expect(netns.Hub, "never banned")

	session := greeted(t, client, "")
	callers = daemon.Callers{Balancers: []netip.Addr{netip.MustParseAddr(balancer.Address)}, Verifiers: []netip.Addr{netip.MustParseAddr(verifier)}}
	if o := n.finish(d); o.PID != first.PID || o.TakesHeader || admits() {
		t.Errorf("beside a session: %+v", o)
	}
	expect(balancer.Address, "proxy", "never banned", "without a limit")
	expect(verifier, "never banned", "without a limit", "without a limit")

	_ = session.Close()
	n.eventually("the process without sessions is replaced", func() error {
		if o := n.finish(d); o.PID == first.PID || !o.TakesHeader || !admits() {
			return fmt.Errorf("observed %+v", o)
		}
		return nil
	})
	defer greeted(t, balancer, "PROXY TCP4 192.0.2.1 "+netns.Hub+" 40000 1143\r\n").Close()

	callers, current = daemon.Callers{}, false
	n.finish(d)
	expect(balancer.Address, "proxy", "never banned", "without a limit")
	current = true
	n.finish(d)
	expect(balancer.Address)
	expect(verifier)
	expect(operators, "never banned")
	expect(netns.Hub, "never banned")
}
