package platform

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"testing"
	"time"

	"roster/integration/rig/accounts"
	"roster/integration/rig/await"
	"roster/integration/rig/cluster"
	"roster/integration/rig/netns"
	"roster/integration/rig/platform"
	"roster/integration/rig/require"
	"roster/proto/reasons"
)

// againstBalancer is a firewall on a host that treats the balancer's packets to some ports in one way.
func againstBalancer(ports, verdict string) platform.Fault {
	const rules = `nft "table ip between { chain in { type filter hook input priority 0; ip saddr $BALANCER tcp dport { %s } %s; }; }"`
	return platform.Commands(fmt.Sprintf(rules, ports, verdict), "nft delete table ip between")
}

func (p *fixture) awaitUnusable(values ...string) {
	p.T.Helper()
	began := time.Now()
	p.Until(platform.Bound, "status names what the balancer cannot use", func(s *cluster.Status) error {
		if s.State == "ok" || !s.Sentences.Include(reasons.BalancerCannotUse, values...) {
			return fmt.Errorf("%s: %s", s.State, s.Sentences)
		}
		p.T.Logf("after %v: %s", time.Since(began).Round(time.Second), s.Sentences)
		return nil
	})
	if closed := p.Closed(); len(closed) > 0 {
		p.T.Errorf("the balancer's view has closed %v", closed)
	}
}

func TestStatusSaysWhichNodesTheBalancerCannotUse(t *testing.T) {
	require.Long(t)
	t.Parallel() // it waits most of the time
	p := start(t, platform.Options{})
	if p == nil {
		return
	}
	first, second := p.Hosts[0], p.Hosts[1]

	// The firewall is younger than the disabled server, so a false alarm would come first.
	p.Balancer.Order("disable server submission/" + second.Name)
	repair := againstBalancer("143, 993", "drop")(first)
	p.awaitUnusable("imap", first.Name)
	repair()
	cluster.Until(t, platform.Bound, "status is OK beside a disabled server", p.StatusOK)

	for _, h := range p.Hosts {
		againstBalancer("25", "reject")(h)
	}
	if p.Client().Receive(p.NextUser()) == nil {
		t.Fatal("a message has passed the firewall")
	}
	p.awaitUnusable("smtp-inbound", reasons.List(p.Names()))
}

func TestStatusSaysWhetherTheBalancerTakesClients(t *testing.T) {
	require.Long(t)
	t.Parallel()
	p := start(t, platform.Options{})
	if p == nil {
		return
	}
	// The members know the ports of a balancer only after the next report of its renderer.
	await.Within(t, platform.Bound, time.Second, "a test passes through the balancer", func() error {
		r := p.verify(accounts.Password)
		if !slices.ContainsFunc(r.Results, func(r verifyResult) bool { return r.Via == "lb" && r.Outcome == "passed" }) {
			return fmt.Errorf("the results are %+v", r)
		}
		return nil
	})
	awaitOutage := func(how string, repair func()) {
		t.Helper()
		began := time.Now()
		p.Until(platform.Bound, "status says that the balancer is "+how, func(s *cluster.Status) error {
			if s.State != "floor_broken" || !s.Sentences.Include(reasons.BalancerFails, "lb", how) {
				return fmt.Errorf("%s: %s", s.State, s.Sentences)
			}
			t.Logf("after %v: %s", time.Since(began).Round(time.Second), s.Sentences)
			return nil
		})
		repair()
		cluster.Until(t, platform.Bound, "status is OK again", p.StatusOK)
	}
	awaitOutage("closed", p.Balancer.Stop())

	p.Balancer.Order("disable frontend port-25")
	awaitOutage("closed", func() { p.Balancer.Order("enable frontend port-25") })

	p.Balancer.Order("set maxconn frontend port-143 1")
	var clients []net.Conn
	for range 3 {
		conn, err := net.Dial("tcp", net.JoinHostPort(netns.Hub, "143"))
		p.Must(err)
		clients = append(clients, conn)
	}
	awaitOutage("stalled", func() {
		for _, conn := range clients {
			p.Must(conn.Close())
		}
	})

	var list struct {
		Incidents []struct{ Effect struct{ Code string } }
	}
	p.Must(p.JSON(&list, "incident", "list"))
	if len(list.Incidents) == 0 || list.Incidents[0].Effect.Code != reasons.EffectUnserved {
		t.Errorf("the incidents are %+v", list.Incidents)
	}
}

func TestADisabledServerStaysDisabled(t *testing.T) {
	require.Long(t)
	t.Parallel()
	p := start(t, platform.Options{})
	if p == nil {
		return
	}
	first, second := p.Hosts[0].Name, p.Hosts[1].Name
	named := func(s *cluster.Status) error {
		if !s.Sentences.Include(reasons.ServersDisabled, first) {
			return fmt.Errorf("%s: %s", s.State, s.Sentences)
		}
		return nil
	}
	disabled := func(servers ...string) error {
		return errors.Join(p.Balancer.Disables("imap", servers...), p.Balancer.Disables("imap:unchecked", servers...))
	}
	awaitDisabled := func(servers ...string) {
		t.Helper()
		await.Within(t, platform.Bound, 50*time.Millisecond, "both backends follow the order", func() error { return disabled(servers...) })
	}
	staysOut := func(when string) {
		t.Helper()
		awaitDisabled(first)
		for range 30 { // the agents answer six times meanwhile
			if err := disabled(first); err != nil {
				t.Fatalf("%s: %v", when, err)
			}
			time.Sleep(100 * time.Millisecond) // nothing may change in this time
		}
	}
	reloads := p.Balancer.Reloads()
	p.Balancer.Order("disable server imap/" + first)
	p.Until(platform.Bound, "status names the server", named)
	staysOut("beside its agent")
	if now := p.Balancer.Reloads(); now != reloads {
		t.Errorf("the order has caused %d reloads", now-reloads)
	}

	p.Balancer.ReloadByHand()
	staysOut("after a reload")
	p.Balancer.Stop()()
	staysOut("after a restart")

	p.Balancer.Order("enable server imap/" + first)
	p.Balancer.Await("imap", first, second)
	awaitDisabled()
}
