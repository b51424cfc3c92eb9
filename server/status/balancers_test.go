package status

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"roster/fsm"
	"roster/integration/rig/fixture"
	"roster/internal/explain"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/status/problems"
)

// judged returns whether some problems degrade the cluster, and whether they page.
func judged(found []*problem) (degrades, pages bool) {
	for _, p := range found {
		degrades = degrades || p.Severity == problems.Degraded
		pages = pages || explain.Unsafe(&v1.Finding{Effects: p.Effects})
	}
	return degrades, pages
}

func TestAnUnsafePartOfABalancersConfigPagesUnlessItIsLeftOut(t *testing.T) {
	log := fixture.New(t)
	expect := func(report *storev1.ReportRenderer, wantDegrades, wantPages bool) {
		t.Helper()
		report.Name = "lb"
		log.Must(fsm.Command(report))
		if degrades, pages := judged(balancerRisks(log.Machine.State())); degrades != wantDegrades || pages != wantPages {
			t.Errorf("%v degrades: %v, and pages: %v", report, degrades, pages)
		}
	}
	for _, kind := range []v1.RiskKind{
		v1.RiskKind_RISK_KIND_TRUSTED, v1.RiskKind_RISK_KIND_ONE_ADDRESS, v1.RiskKind_RISK_KIND_PLAIN_PASSWORDS, v1.RiskKind_RISK_KIND_MIXED_STORES,
		v1.RiskKind_RISK_KIND_UNVERIFIED, v1.RiskKind_RISK_KIND_AWAITS_START,
	} {
		expect(&storev1.ReportRenderer{Risks: []*v1.BalancerRisk{{Kind: kind}}}, true, true)
		expect(&storev1.ReportRenderer{Risks: []*v1.BalancerRisk{{Kind: kind, LeftOut: true}}}, true, false)
	}
	expect(&storev1.ReportRenderer{PlainToNodes: true}, true, true)
	expect(&storev1.ReportRenderer{}, false, false)
}

func TestADaemonThatTrustsABalancerPagesUntilThatHasLeftTheOldPort(t *testing.T) {
	claim := &v1.ServiceClaim{Name: "smtp-inbound", Daemon: "postfix", Endpoints: []*v1.Endpoint{{Host: "10.0.0.1", Port: 25}}}
	list := &v1.TrustList{Setting: "mynetworks", Ports: []uint32{25}, Balancers: []string{"10.0.0.9"}}
	trust := &v1.AddressTrust{Lists: []*v1.TrustList{list}}
	n := &v1.Node{Id: "mail-1", Claims: &v1.NodeClaims{Services: []*v1.ServiceClaim{claim}}, Daemons: []*v1.DaemonReport{{Name: "postfix", Trust: trust}}}
	expect := func(when string, want bool, rendered ...string) {
		t.Helper()
		if degrades, pages := judged(trustedBalancers([]*v1.Node{n}, []*v1.Renderer{{Addresses: rendered}})); degrades != want || pages != want {
			t.Errorf("%s, it degrades: %v, and pages: %v", when, degrades, pages)
		}
	}
	expect("without the header", true, "10.0.0.9")
	claim.Endpoints = append(claim.Endpoints, &v1.Endpoint{Host: "10.0.0.1", Port: 20025, ProxyProtocol: v1.ProxyProtocol_PROXY_PROTOCOL_V1})
	expect("with the header, and a balancer that may not send it", true)
	expect("with the renderer of another balancer", true, "10.0.0.8")
	expect("with its renderer", false, "10.0.0.9")
	list.Balancers = []string{"10.0.0.8", "10.0.0.9"}
	expect("with a renderer for one of two", true, "10.0.0.9")
	claim.Endpoints[0].Host = "127.0.0.1"
	expect("with the old port on loopback", false)
	claim.Endpoints[0].Host, list.Balancers = "10.0.0.1", nil
	expect("without the trust", false)
	trust.UnguardedPorts = []uint32{20025}
	expect("without the firewall rule", true)
}

func TestADrainWaitsUnlessEachBalancerHasAnotherNode(t *testing.T) {
	cannotUse := func(nodes ...string) *storev1.ReportRenderer {
		return &storev1.ReportRenderer{Unusable: []*v1.UnusableServers{{Service: "imap", Nodes: nodes}}}
	}
	for name, c := range map[string]struct {
		report *storev1.ReportRenderer
		// silentFor passes between the report and the start on n-3.
		silentFor time.Duration
		waits     bool
	}{
		"it works":                      {&storev1.ReportRenderer{}, 0, false},
		"it can use one other node":     {cannotUse("n-2"), 0, false},
		"it can use no other node":      {cannotUse("n-2", "n-3"), 0, true},
		"it cannot use that one either": {cannotUse("n-1", "n-2", "n-3"), 0, false},
		"its reload fails":              {&storev1.ReportRenderer{Failure: "the reload failed"}, 0, true},
		"it is silent, and knows n-2":   {&storev1.ReportRenderer{}, time.Hour, false},
		"it is silent, and lacks n-3":   {cannotUse("n-2"), time.Hour, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			log := serving(t)
			time.Sleep(time.Second)
			c.report.Name = "lb"
			log.Must(fsm.Command(c.report))
			time.Sleep(c.silentFor)
			log.Register("n-3", "imap")
			log.Obey("n-3")
			log.Must(fsm.Command(&storev1.DrainNode{Id: "n-1", Drained: true}))
			log.Move("n-3", v1.Action_ACTION_START, "imap", "test", "imap")
			log.Obey("n-3")
			time.Sleep(time.Minute)
			all := of(log.Machine.State()).GetSentences()
			if waits := slices.ContainsFunc(all, func(r *v1.Reason) bool { return r.GetCode() == reasons.BalancerHolds }); waits != c.waits {
				t.Errorf("%s: status says %v", name, reasons.Keys(all))
			}
		})
	}
}
