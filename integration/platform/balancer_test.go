package platform

import (
	"fmt"
	"testing"
	"time"

	"roster/integration/rig/cluster"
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
