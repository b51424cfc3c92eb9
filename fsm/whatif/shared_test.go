package whatif

import (
	"slices"
	"testing"

	"roster/fsm/topology"
	"roster/internal/node"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// claiming returns a settled cluster in which node-1, node-2, … claim imap at these hosts.
func claiming(t *testing.T, file string, hosts ...string) *Cluster {
	t.Helper()
	nodes := topology.SampleNodes(len(hosts))
	for i, n := range nodes {
		node.Claim(n, "imap").Endpoints = []*v1.Endpoint{{Host: hosts[i], Port: 143}}
	}
	c, err := Offline(nodes, parsed(t, file), midday)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

const twoWithIMAP = "name: two\npools: [{name: mail, services: [imap], nodes: [node-1, node-2], count: 2}]\n"

func TestNodesWithOneAddressAreOneServer(t *testing.T) {
	for name, tc := range map[string]struct {
		first, second string
		one           bool
	}{
		"the same address":        {"10.0.0.1", "10.0.0.1", true},
		"two spellings of a name": {"mail.example.org", "Mail.example.org.", true},
		"two spellings of IPv6":   {"2001:db8::1", "2001:DB8:0::1", true},
		"two addresses":           {"10.0.0.1", "10.0.0.2", false},
		"loopback":                {"127.0.0.1", "127.0.0.1", false},
	} {
		t.Run(name, func(t *testing.T) {
			c := claiming(t, twoWithIMAP, tc.first, tc.second)
			for _, id := range []string{"node-1", "node-2"} {
				check, err := CheckStop(c.Nodes, c.Floors, []string{id}, false)
				named := slices.ContainsFunc(check.Reasons, func(r *v1.Reason) bool { return r.GetCode() == reasons.SameEndpoint })
				if err != nil || check.OK == tc.one || named != tc.one {
					t.Errorf("stop of %s: %v, %v", id, check, err)
				}
				simulated, err := c.Simulate([]string{id}, false)
				if imap := simulated.GetLoss().GetServices()[0]; err != nil || (imap.GetRecovered() == 0) != tc.one {
					t.Errorf("loss of %s: %v, %v", id, imap, err)
				}
			}
			if got := c.Survivability(); got.GetAnyNode() == tc.one {
				t.Errorf("survival: %v", got)
			}
			if got := c.Survive(SurviveOptions{}).GetFatal(); (len(got) > 0) != tc.one {
				t.Errorf("fatal: %v", lost(got))
			}
		})
	}
}

func TestARolloutDoesNotDrainAServerForItsCopy(t *testing.T) {
	c := claiming(t, "name: one\npools: [{name: mail, services: [imap], nodes: [node-1], count: 1}]\n", "10.0.0.1", "10.0.0.1")
	plan, err := c.Plan(parsed(t, "name: two\npools: [{name: mail, services: [imap], nodes: [node-2], count: 1}]\n"))
	if err != nil {
		t.Fatal(err)
	}
	for _, w := range plan.GetWaves() {
		for _, m := range w.GetMoves() {
			if m.GetAction() == v1.Action_ACTION_DRAIN {
				t.Errorf("the plan drains the only server: %v", m)
			}
		}
	}
}

func TestAnotherServerStandsInForAFloorThatACopyDoesNotMeet(t *testing.T) {
	c := claiming(t, twoWithIMAP+"services: [{name: imap, floor: 2}]\n", "10.0.0.1", "10.0.0.2", "10.0.0.1", "10.0.0.4")
	node.Claim(c.Nodes[1], "imap").Endpoints[0].Host = "10.0.0.1"
	target, err := c.place(c.Topology)
	if err != nil || len(target.StandIns) != 1 || target.StandIns[0].GetNode() != "node-4" {
		t.Errorf("stand-ins are %v, %v", target.StandIns, err)
	}
}

func TestANodeThatMayHaveFailedDoesNotAllowAnotherToStop(t *testing.T) {
	for name, doubt := range map[string]func(*v1.Node){
		"suspect":     func(n *v1.Node) { n.State = v1.NodeState_NODE_STATE_SUSPECT },
		"unconfirmed": func(n *v1.Node) { n.Unconfirmed = true },
	} {
		nodes := []*v1.Node{serving("node-1", "imap"), serving("node-2", "imap")}
		doubt(nodes[1])
		for id, want := range map[string]bool{"node-1": false, "node-2": true} {
			if check, err := CheckStop(nodes, floors(map[string]uint32{"imap": 1}), []string{id}, false); err != nil || check.OK != want {
				t.Errorf("node-2 is %s; stop of %s: %v, %v", name, id, check, err)
			}
		}
	}
}
