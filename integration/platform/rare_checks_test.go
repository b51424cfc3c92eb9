package platform

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"roster/integration/rig/await"
	"roster/integration/rig/cluster"
	"roster/integration/rig/haproxy"
	"roster/integration/rig/netns"
	"roster/integration/rig/outage"
	"roster/integration/rig/platform"
	"roster/integration/rig/require"
	"roster/integration/rig/testmail"
	"roster/proto/pause"
)

var (
	portOf     = map[string]string{"imap": ":143", "smtp-inbound": ":25", "submission": ":587"}
	greetingOf = map[string]string{"imap": "* OK", "smtp-inbound": "220", "submission": "220"}
)

// plainBalancer starts an HAProxy that knows nothing of Roster at an address.
func (p *fixture) plainBalancer(address string, check func(greeting string) []string) *haproxy.Proxy {
	var services []haproxy.Service
	for _, name := range platform.Services() {
		s := haproxy.Service{Name: name, Address: address + portOf[name], Check: check(greetingOf[name]), Servers: map[string]string{}}
		for _, h := range p.Hosts {
			s.Servers[h.Name] = h.Net.Address + portOf[name]
		}
		s.LeastConn = name == "imap"
		services = append(services, s)
	}
	return haproxy.Start(p.T, services...)
}

func TestBenchLogsOfAnIdleHost(t *testing.T) {
	outage.Require(t)
	for name, flags := range map[string][]string{"with-socket": nil, "without-socket": {haproxy.NoSocket}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel() // it waits most of the time
			p := boot(t, platform.Options{Hosts: 1, Directory: platform.MariaDB, Rspamd: true})
			if p == nil {
				return
			}
			p.Adopt()
			p.Serve()
			p.Balance(flags...)
			logs := func(program string) (lines, bytes int) {
				text := p.Hosts[0].Log(program)
				return strings.Count(text, "\n"), len(text)
			}
			pause.For(t.Context(), 10*time.Second) // the agent finishes its start
			var counting sync.WaitGroup
			for _, program := range []string{"postfix", "dovecot", "rspamd"} {
				counting.Go(func() {
					linesBefore, bytesBefore := logs(program)
					pause.For(t.Context(), time.Minute) // the time that is measured
					lines, bytes := logs(program)
					t.Logf("%s logs %d lines a minute, and %.0f MB a day", program, lines-linesBefore, float64(bytes-bytesBefore)*24*60/1e6)
				})
			}
			counting.Wait()
		})
	}
}

func daemonsAreKilled(h *platform.Host) (repair func()) {
	h.Signal("(dovecot|master|smtpd)", syscall.SIGKILL)
	// A client that a dying process has accepted is lost behind any balancer.
	await.Within(h.Platform.T, platform.Bound, 5*time.Millisecond, "the processes have ended", func() error {
		return testmail.Closed(h.Net.Address + portOf["submission"])
	})
	return func() {} // the agent starts them
}

func agentAndDaemonsAreKilled(h *platform.Host) (repair func()) {
	h.Agent.Stop()
	daemonsAreKilled(h)
	return h.Agent.Start
}

var (
	daemonsHang = platform.Hangs("(dovecot|master|smtpd)")
	milterHangs = platform.Hangs("opendkim")
)

// Both balancers are in front of the same hosts, so they get each fault at the same moment.
func TestBenchRareChecksBesideFrequentOnes(t *testing.T) {
	outage.Require(t)
	p := start(t, platform.Options{Hosts: 3, Configure: manyLogins})
	if p == nil {
		return
	}
	sides := []balancerSide{p.rareSide(), p.frequentSide()}
	for _, f := range []struct {
		name  string
		fault platform.Fault
	}{
		{"daemons-are-killed", daemonsAreKilled},
		{"agent-is-dead-too", agentAndDaemonsAreKilled},
		{"power-cut", platform.PoweredOff},
		{"frozen", platform.Frozen},
		{"daemons-hang", daemonsHang},
	} {
		for _, every := range []time.Duration{manyClients, fewClients} {
			t.Run(fmt.Sprint(f.name, "/a-client-every-", every), func(t *testing.T) { p.compare(t, f.fault, platform.Services(), every, sides...) })
		}
	}
}

// These are the pauses between two clients of a service.
const manyClients, fewClients = time.Second / 10, 3 * time.Second

// The result depends much on the moment of the fault, so each comparison has several rounds.
func TestBenchRareChecksWithAHungMilter(t *testing.T) {
	outage.Require(t)
	p := start(t, platform.Options{Hosts: 3})
	if p == nil {
		return
	}
	rounds := func(name string, every time.Duration, sides ...balancerSide) {
		t.Run(name, func(t *testing.T) {
			for range 5 {
				p.compare(t, milterHangs, []string{"smtp-inbound", "submission"}, every, sides...)
			}
		})
	}
	// The agent takes a frequent check for a client that waits. That would help the other side if clients are few.
	rounds("few-clients-rare", fewClients, p.rareSide())
	frequent := p.frequentSide()
	rounds("few-clients-frequent", fewClients, frequent)
	rounds("many-clients", manyClients, p.rareSide(), frequent)
}

// compare gives one host a fault, and prints what the clients of each side suffer.
func (p *fixture) compare(t *testing.T, fault platform.Fault, services []string, every time.Duration, sides ...balancerSide) {
	h := p.Hosts[rand.N(len(p.Hosts))]
	p.awaitAllInUse(sides)
	if slices.Contains(sides, p.rareSide()) {
		for _, service := range services {
			p.Balancer.AwaitFullWeight(service, p.Names()...) // so that both sides give it the same share
		}
	}
	pause.For(t.Context(), rand.N(7500*time.Millisecond)) // so that the fault comes at any phase of the checks
	defer fault(h)()
	var measuring sync.WaitGroup
	for _, side := range sides {
		for _, service := range services {
			measuring.Go(func() { t.Logf("%s, %s checks: %s", service, side.name, side.suffers(t, service, h.Name, every)) })
		}
	}
	measuring.Wait()
}

func (p *fixture) rareSide() balancerSide { return balancerSide{"rare", netns.Hub, p.Balancer} }

// frequentSide starts a second HAProxy.
func (p *fixture) frequentSide() balancerSide {
	address := p.Network.Addresses(1)[0]
	return balancerSide{"frequent", address, p.plainBalancer(address, haproxy.Frequent)}
}

type balancerSide struct {
	name, address string
	proxy         *haproxy.Proxy
}

func (p *fixture) awaitAllInUse(sides []balancerSide) {
	for _, side := range sides {
		for _, service := range platform.Services() {
			cluster.Until(p.T, platform.Bound, "all nodes get clients", func() error { return side.proxy.Sends(service, p.Names()...) })
		}
	}
}

// suffers sends clients for some time after a fault of a node, and says what they noticed.
func (s balancerSide) suffers(t *testing.T, service, node string, every time.Duration) string {
	const window, patience = 10 * time.Second, 1500 * time.Millisecond
	began, left := time.Now(), "never"
	var watching sync.WaitGroup
	watching.Go(func() {
		for time.Since(began) < window && pause.For(t.Context(), 50*time.Millisecond) {
			if s.proxy.Avoids(service, node) {
				left = fmt.Sprintf("after %.1f s", time.Since(began).Seconds())
				return
			}
		}
	})
	failed := outage.Repeat(t.Context(), window, every, func() error {
		conn, err := testmail.Dialer{Limit: patience}.Open(s.address + portOf[service])
		if err != nil {
			return err
		}
		defer func() { _ = conn.Close() }()
		_, err = conn.Read(make([]byte, 1024))
		return err
	})
	watching.Wait()
	return fmt.Sprintf("%d clients had no greeting within %v; the node was left %s", len(failed), patience, left)
}

// HAProxy's own check goes to the healthy host, so only the agent or the renderer can tell HAProxy.
func TestHAProxyLeavesASilentHostAndAHungDaemonWithoutItsOwnCheck(t *testing.T) {
	require.Long(t)
	t.Parallel() // it waits most of the time
	p := start(t, platform.Options{})
	if p == nil {
		return
	}
	const service = "submission"
	for i, fault := range []platform.Fault{daemonsHang, platform.Frozen} {
		h := p.Hosts[i]
		p.Balancer.CheckAt(service, h.Name, p.Hosts[1-i].Net.Address)
		await.True(t, platform.Bound, "HAProxy uses "+h.Name, func() bool { return !p.Balancer.Avoids(service, h.Name) })
		before := p.Balancer.TimesDown(service)
		repair, began := fault(h), time.Now()
		await.True(t, platform.Bound, "HAProxy avoids "+h.Name, func() bool {
			return p.Balancer.Avoids(service, h.Name) || p.Balancer.TimesDown(service) > before
		})
		t.Logf("HAProxy avoided %s after %v", h.Name, time.Since(began).Round(time.Second/10))
		repair()
		p.Balancer.CheckAt(service, h.Name, h.Net.Address)
		p.Balancer.Await(service, p.Names()...)
	}
}
