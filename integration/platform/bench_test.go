package platform

import (
	"net"
	"syscall"
	"testing"

	"roster/integration/rig/accounts"
	"roster/integration/rig/cluster"
	"roster/integration/rig/haproxy"
	"roster/integration/rig/netns"
	"roster/integration/rig/outage"
	"roster/integration/rig/platform"
	"roster/integration/rig/testmail"
)

// manyLogins is the manual's setting for over 100 clients at once.
const manyLogins = `printf 'service imap-login {\n  service_count = 0\n}\n' >>/etc/dovecot/local.conf`

func TestBenchFaultsOfDovecot(t *testing.T) {
	outage.Require(t)
	p := start(t, platform.Options{Hosts: 3, Configure: manyLogins})
	if p == nil {
		return
	}
	killed := func(h *platform.Host) func() {
		h.Signal("dovecot", syscall.SIGKILL)
		return func() {} // the agent starts it
	}
	withoutDirectory := func(h *platform.Host) func() {
		h.Sh("doveadm auth cache flush") // or the result would depend on the users of earlier runs
		return platform.Refused(platform.DirectoryPorts)(h)
	}
	baseline := haproxy.Service{Name: "imap", Check: haproxy.Careful("* OK"), LeastConn: true}
	p.bench(baseline, ":143", func(c platform.Client) error { return c.Read(p.NextUser()) }).Run(t,
		p.benchRow("Dovecot is killed", killed),
		p.benchRow("host powered off", platform.PoweredOff),
		p.benchRow("host frozen", platform.Frozen),
		p.benchRow("Dovecot hangs", platform.Hangs("dovecot")),
		p.benchRow("Dovecot loses its store", platform.StoreUnmounted),
		p.benchRow("Dovecot loses its directory", withoutDirectory))
}

func TestBenchFaultsOfPostfix(t *testing.T) {
	outage.Require(t)
	p := start(t, platform.Options{Hosts: 3, Configure: manyLogins})
	if p == nil {
		return
	}
	baseline := haproxy.Service{Name: "smtp-inbound", Check: haproxy.Careful("220")}
	p.bench(baseline, ":25", func(c platform.Client) error { return c.HandIn(p.NewMessage(platform.Far, p.NextUser())) }).Run(t,
		p.benchRow("Postfix loses its directory", platform.Refused(platform.DirectoryPorts)),
		p.benchRow("the disk of the queue is full", platform.Full(platform.Queue)),
		p.benchRow("the milter is dead", platform.MilterDead),
		p.benchRow("the Dovecot that Postfix needs hangs", platform.Hangs("dovecot")))
}

// bench starts the baseline's balancer at a second address.
func (p *fixture) bench(baseline haproxy.Service, port string, use func(platform.Client) error) (b outage.Bench) {
	second := p.Network.Addresses(1)[0]
	baseline.Address, baseline.Servers = second+port, map[string]string{}
	for _, h := range p.Hosts {
		b.Agents = append(b.Agents, h.Agent)
		baseline.Servers[h.Name] = h.Net.Address + port
	}
	side := func(proxy *haproxy.Proxy, address string) outage.Side {
		side := outage.Side{
			// Postfix waits a minute before it tries a lost database again, which is too long for Proxy.Await.
			Await: func() {
				cluster.Until(p.T, platform.Bound, "all nodes get clients", func() error { return proxy.Sends(baseline.Name, p.Names()...) })
			},
			Use: func() error { return use(p.ClientOf(address)) },
		}
		if baseline.LeastConn {
			side.Idle = func(node int) net.Conn { return p.sessionOn(proxy, address, p.Hosts[node]) }
			side.Crowd = func(node, sessions int) func() { return proxy.Crowd(address+port, sessions, p.Hosts[node].Name) }
		}
		return side
	}
	b.Roster, b.Baseline = side(p.Balancer, netns.Hub), side(haproxy.Start(p.T, baseline), second)
	return b
}

func (p *fixture) benchRow(name string, fault platform.Fault) outage.Fault {
	return outage.Fault{Name: name, Begin: func(node int) func() { return fault(p.Hosts[node]) }}
}

// sessionOn returns a session that the balancer at an address has sent to a host.
func (p *fixture) sessionOn(proxy *haproxy.Proxy, address string, h *platform.Host) *testmail.IMAP {
	return proxy.SessionOn(h.Name, func() (net.Conn, error) {
		return p.ClientOf(address).Login(p.NextUser(), accounts.Password)
	}).(*testmail.IMAP)
}
