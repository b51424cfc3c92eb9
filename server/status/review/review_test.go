package review

import (
	"testing"

	"roster/internal/evidence"
	v1 "roster/proto/roster/v1"
)

func withFlow(id, service string, flow *v1.MailFlow) *v1.Node {
	return &v1.Node{
		Id: id, State: v1.NodeState_NODE_STATE_UP, Settings: &v1.NodeSettings{},
		Claims:      &v1.NodeClaims{Services: []*v1.ServiceClaim{{Name: service, Daemon: "postfix"}}},
		Assignments: []*v1.Assignment{{Service: service}},
		Daemons:     []*v1.DaemonReport{{Name: "postfix", Flow: flow}},
	}
}

func TestOnlyNewEvidenceAgainstAChangedNodeHolds(t *testing.T) {
	for name, change := range map[string]func(*v1.Node, *v1.Canary){
		"known":     func(n *v1.Node, c *v1.Canary) { c.KnownEvidence = evidence.Reports{Nodes: []*v1.Node{n}}.Known() },
		"unchanged": func(_ *v1.Node, c *v1.Canary) { c.Nodes = []string{"n-2"} },
		"cordoned":  func(n *v1.Node, _ *v1.Canary) { n.Settings.Cordoned = true },
		"down":      func(n *v1.Node, _ *v1.Canary) { n.State = v1.NodeState_NODE_STATE_DOWN },
	} {
		nodes := []*v1.Node{withFlow("n-1", "submission", &v1.MailFlow{Stall: &v1.MailStall{}})}
		c := &v1.Canary{Nodes: []string{"n-1"}}
		if (Reports{Nodes: nodes}).Canary(c, nil).NewFault() == nil {
			t.Fatal("new evidence holds nothing")
		}
		change(nodes[0], c)
		if why := (Reports{Nodes: nodes}).Canary(c, nil).NewFault(); why != nil {
			t.Errorf("%s: %v", name, why)
		}
	}
}

func TestANodeInFrontOfARelayIsNotItsPeer(t *testing.T) {
	relay := withFlow("n-1", "smtp-outbound", &v1.MailFlow{FailingDomains: []string{"far.test"}})
	for service, want := range map[string]string{"smtp-outbound": "n-2", "submission": ""} {
		other := withFlow("n-2", service, &v1.MailFlow{DeliveredDomains: []string{"far.test"}})
		got := FailingDomains([]*v1.Node{relay, other}).For(relay)
		if len(got) != 1 || got[0].GetDeliveredBy() != want {
			t.Errorf("%s: %v", service, got)
		}
		other.Daemons[0].Sender = &v1.Sender{RelayHost: "n-1"}
		if got := FailingDomains([]*v1.Node{relay, other}).For(relay); got[0].GetDeliveredBy() != "" {
			t.Errorf("%s with a relay host: %v", service, got)
		}
	}
}
