package platform

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"roster/integration/rig/accounts"
	"roster/integration/rig/cluster"
	"roster/integration/rig/haproxy"
	"roster/integration/rig/netns"
	"roster/integration/rig/platform"
	"roster/integration/rig/require"
	"roster/integration/rig/testmail"
	"roster/proto/reasons"
)

// trustsBalancer makes both daemons trust the balancer's address, as a list with the site's network does.
const trustsBalancer = `postconf "mynetworks = 127.0.0.0/8 $BALANCER"
	echo "login_trusted_networks = $BALANCER" >>/etc/dovecot/local.conf`

// stranger returns a client of the balancer on a host that no daemon trusts.
func (p *fixture) stranger() platform.Client { return p.Client().From(p.Backend) }

// privileges returns what a stranger can do through the balancer, and should not.
func (p *fixture) privileges() (all []string) {
	p.T.Helper()
	switch err := p.stranger().HandIn(p.NewMessage(platform.Far, platform.Far)); {
	case err == nil:
		all = append(all, "relay")
	case testmail.Code(err) == 0:
		p.T.Fatal(err)
	}
	session, err := testmail.Dialer{Connect: p.Backend.Net.Dial}.IMAP(netns.Hub + ":143")
	p.Must(err)
	defer func() { _ = session.Close() }()
	if session.Login(p.NextUser(), accounts.Password) == nil {
		all = append(all, "log in without TLS")
	}
	return all
}

func (p *fixture) awaitFaults(codes ...string) {
	p.T.Helper()
	p.Until(platform.Bound, fmt.Sprint("status has ", codes), func(s *cluster.Status) error {
		lacks := slices.ContainsFunc(codes, func(code string) bool { return !s.Sentences.Include(code) })
		return unless(s.State != "ok" && !lacks, s.State+": "+s.Sentences.String())
	})
}

// dovecotBlamesTheStranger uses a wrong password on a platform with one host. Dovecot slows the logins of the
// address that it sees then.
func (p *fixture) dovecotBlamesTheStranger() {
	p.T.Helper()
	if _, err := p.stranger().Login(p.NextUser(), "old password"); err == nil {
		p.T.Fatal("a wrong password works")
	}
	cluster.Until(p.T, platform.Bound, "Dovecot blames the stranger", func() error {
		blames := func(line string) bool {
			return strings.Contains(line, "auth failed") && strings.Contains(line, "rip="+p.Backend.Net.Address)
		}
		return unless(slices.ContainsFunc(strings.Split(p.Hosts[0].Log("dovecot"), "\n"), blames), "its log has no such line")
	})
}

func TestTheJoinGivesTheDaemonsEachClientsOwnAddress(t *testing.T) {
	require.Long(t)
	t.Parallel() // it waits most of the time
	p := boot(t, platform.Options{Hosts: 1, Header: true, Configure: trustsBalancer})
	if p == nil {
		return
	}
	h := p.Hosts[0]
	p.Adopt()
	p.Activate()
	p.awaitFaults(reasons.OldPortTrustsBalancer) // nothing says yet which ports the balancer uses
	p.Balance("--bind", netns.HubIPv6)
	cluster.Until(t, platform.Bound, "status is OK", p.StatusOK)
	h.Sh(`"$ROSTER" agent check`)
	p.Must(p.stranger().Work())
	p.Must(p.ClientOf(netns.HubIPv6).From(p.Backend).Work())
	if got := p.privileges(); len(got) > 0 {
		t.Errorf("a stranger can %v", got)
	}
	if err := p.Client().HandIn(p.NewMessage(platform.Far, platform.Far)); err != nil {
		t.Errorf("a host in mynetworks cannot relay: %v", err)
	}
	p.dovecotBlamesTheStranger()

	isClosed := func() error {
		conn, err := p.Backend.Net.Dial(h.Net.Address + ":20025")
		if err != nil {
			return nil
		}
		return errors.Join(conn.Close(), errors.New("a stranger reaches the port with the header"))
	}
	p.Must(isClosed())
	h.Sh("nft delete table inet roster_proxy_header")
	cluster.Until(t, platform.Bound, "the agent restores the firewall rule", isClosed)
	h.Sh("rm /etc/postfix/roster-proxy-header.nft; nft delete table inet roster_proxy_header")
	h.Sh("postconf -P submission/inet/message_size_limit=99999; postfix reload")
	p.awaitFaults(reasons.HeaderPortUnguarded, reasons.AgentWarns)
	h.Sh(`"$ROSTER" agent proxy-header --yes`)
	p.Must(isClosed())
	cluster.Until(t, platform.Bound, "status is OK", p.StatusOK)
	if out := h.Sh(`"$ROSTER" agent proxy-header`); !strings.Contains(out, "Nothing was changed") {
		t.Errorf("a second run says:\n%s", out)
	}
}

func TestNoFlagLetsANewBalancerReachAPortThatTrustsIt(t *testing.T) {
	require.Long(t)
	t.Parallel() // it waits most of the time
	p := boot(t, platform.Options{Hosts: 1, Configure: trustsBalancer})
	if p == nil {
		return
	}
	p.Adopt()
	p.awaitFaults(reasons.DaemonTrustsBalancer)
	if out, err := p.Hosts[0].Try(`"$ROSTER" agent check`); err == nil {
		t.Errorf("the check passes:\n%s", out)
	}
	cluster.Until(t, platform.Bound, "the renderer names both lists", func() error {
		r := p.CLI("endpoint", "render", "--format", "haproxy", haproxy.NoHeader)
		if r.Code == 0 {
			t.Fatalf("it renders:\n%s", r.Stdout)
		}
		return unless(strings.Contains(r.Stderr, "mynetworks") && strings.Contains(r.Stderr, "login_trusted_networks"), r.Stderr)
	})
}

func TestAnOpenRelayWithoutARendererPagesUntilItIsClosed(t *testing.T) {
	require.Long(t)
	t.Parallel() // it waits most of the time
	p := boot(t, platform.Options{Hosts: 1, Configure: `postconf "mynetworks = 127.0.0.0/8 $BALANCER"`})
	if p == nil {
		return
	}
	h := p.Hosts[0]
	p.Adopt()
	p.Activate()
	haproxy.Start(t, haproxy.Service{Name: "smtp", Address: netns.Hub + ":25", Servers: map[string]string{h.Name: h.Net.Address + ":25"}})
	relay := func() error { return p.stranger().HandIn(p.NewMessage(platform.Far, platform.Far)) }
	p.awaitFaults(reasons.DaemonTrustsBalancer)
	h.Sh(`"$ROSTER" agent proxy-header --yes`)
	p.awaitFaults(reasons.OldPortTrustsBalancer)
	t.Log(p.CLI("status").Stdout)
	p.Must(relay())

	h.Sh(`postconf "mynetworks = 127.0.0.0/8"; postfix reload`)
	cluster.Until(t, platform.Bound, "status is OK", p.StatusOK)
	if err := relay(); testmail.Code(err) == 0 {
		t.Errorf("status is OK, and a stranger's message gives %v", err)
	}
}

func TestTheHealthChecksOfABalancerMayComeFromATrustedNetwork(t *testing.T) {
	require.Long(t)
	t.Parallel() // it waits most of the time
	p := boot(t, platform.Options{Hosts: 1, Configure: trustsBalancer})
	if p == nil {
		return
	}
	h := p.Hosts[0]
	p.Adopt()
	p.Activate()
	p.awaitFaults(reasons.DaemonTrustsBalancer)
	p.editAgents("s/allow:/health_checks:/")
	cluster.Until(t, platform.Bound, "status is OK", p.StatusOK)
	h.Sh(`"$ROSTER" agent check`)
	cluster.Until(t, platform.Bound, "the agent answers the check", func() error {
		answer, err := http.Get("http://" + h.Net.Address + ":7410/ready/imap")
		if err != nil {
			return err
		}
		return errors.Join(answer.Body.Close(), unless(answer.StatusCode == http.StatusOK, answer.Status))
	})
}

// keepWorking lets a stranger use all services again and again. end returns the failures.
func (p *fixture) keepWorking() (end func() error) {
	done := make(chan struct{})
	var working sync.WaitGroup
	var failures error
	working.Go(func() {
		for rounds := 1; ; rounds++ {
			failures = errors.Join(failures, p.stranger().Work())
			select {
			case <-done:
				p.T.Logf("clients have used each service %d times", rounds)
				return
			case <-time.After(200 * time.Millisecond):
			}
		}
	})
	end = sync.OnceValue(func() error {
		close(done)
		working.Wait()
		return failures
	})
	p.T.Cleanup(func() { _ = end() }) // the test has failed already
	return end
}

// keepsSessions lets a reload of Dovecot end no session.
const keepsSessions = "echo 'shutdown_clients = no' >>/etc/dovecot/local.conf"

// serveAsLastRelease starts the agents and the renderer of 0.5.0. upgrade replaces the renderer, and then the agents.
func (p *fixture) serveAsLastRelease() (upgrade func()) {
	released, _ := cluster.Release(p.T, "../..", "0.5.0")
	for _, h := range p.Hosts {
		h.Agent.Program = released
	}
	p.Adopt()
	p.Serve()
	var renderer *cluster.Process
	var flags []string
	p.Balancer = haproxy.Follow(p.T, func(name string, args ...string) *cluster.Process {
		flags, renderer = args, p.BackgroundOf(released, name, args...)
		return renderer
	}, haproxy.AsRendered, "--bind", netns.Hub, "--name", "lb")
	for _, service := range platform.Services() {
		p.Balancer.Await(service, p.Names()...)
	}
	return func() {
		renderer.Stop()
		p.Background("upgraded-renderer", flags...)
		p.awaitFaults(reasons.BalancerHidesClients)
		for _, h := range p.Hosts {
			h.Agent.Stop()
			h.Agent.Program = cluster.Binary(p.T)
			h.Agent.Start()
		}
	}
}

func TestPortsOfTheLastReleaseWithoutTheHeaderServeAndPageUntilThePrintedFix(t *testing.T) {
	require.Long(t)
	t.Parallel() // it waits most of the time
	p := boot(t, platform.Options{Hosts: 1, Configure: keepsSessions})
	if p == nil {
		return
	}
	upgrade := p.serveAsLastRelease()
	end := p.keepWorking()
	upgrade()
	p.AwaitUnsafe(platform.Bound, reasons.BalancerHidesClients, "roster agent proxy-header")
	p.Hosts[0].Sh(`"$ROSTER" agent proxy-header --yes`)
	cluster.Until(t, platform.Bound, "status is OK", p.StatusOK)
	p.Must(end())
	p.dovecotBlamesTheStranger()
}

func TestAnOpenRelayOfTheLastReleaseServesAndPagesUntilThePrintedFixEndsIt(t *testing.T) {
	require.Long(t)
	t.Parallel() // it waits most of the time
	p := boot(t, platform.Options{Configure: trustsBalancer + "\n" + keepsSessions})
	if p == nil {
		return
	}
	upgrade := p.serveAsLastRelease()
	if got := p.privileges(); len(got) != 2 {
		t.Fatalf("with the last release, a stranger can only %v", got)
	}

	end := p.keepWorking()
	upgrade()
	p.awaitFaults(reasons.BalancerIsTrusted, reasons.DaemonTrustsBalancer)
	t.Log(p.CLI("status").Stdout)

	// The site's own firewall does not know the new ports yet.
	repair := againstBalancer("20025, 20143", "reject")(p.Hosts[0])
	for _, h := range p.Hosts {
		t.Log(h.Sh(`"$ROSTER" agent proxy-header --yes`))
	}
	p.Until(platform.Bound, "only the first node is still unsafe", func(s *cluster.Status) error {
		isLeft := func(h *platform.Host) bool { return s.Sentences.Include(reasons.BalancerIsTrusted, h.Name) }
		return unless(isLeft(p.Hosts[0]) && !isLeft(p.Hosts[1]), s.Sentences.String())
	})
	repair()
	cluster.Until(t, platform.Bound, "status is OK", p.StatusOK)
	p.Must(end())
	for range p.Hosts {
		if got := p.privileges(); len(got) > 0 {
			t.Errorf("after the fix, a stranger can %v", got)
		}
	}
}
