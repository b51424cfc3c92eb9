package status

import (
	"net"
	"strconv"

	"roster/fsm"
	"roster/proto/loopback"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// claimedTwice returns one reason for each pair of nodes that claim the same endpoint.
// The usual cause is a copied agent config, whose probes then test the original host.
func claimedTwice(nodes []*v1.Node) (all []*v1.Reason) {
	type server struct{ service, address string }
	first, reported := map[server]string{}, map[[2]string]bool{}
	for _, n := range nodes {
		if n.GetState() == v1.NodeState_NODE_STATE_DOWN {
			continue
		}
		for _, s := range n.GetClaims().GetServices() {
			for _, e := range s.GetEndpoints() {
				if loopback.Host(e.GetHost()) {
					continue // each host has its own loopback address
				}
				at := server{s.GetName(), net.JoinHostPort(e.GetHost(), strconv.FormatUint(uint64(e.GetPort()), 10))}
				other, taken := first[at]
				if !taken {
					first[at] = n.GetId()
				} else if pair := [2]string{other, n.GetId()}; other != n.GetId() && !reported[pair] {
					reported[pair] = true
					all = append(all, reasons.New(reasons.SameEndpoint, "nodes", reasons.List([]string{other, n.GetId()}), "service", at.service, "address", at.address))
				}
			}
		}
	}
	return all
}

// addIdentities reports nodes with two agents, duplicate endpoints, and renamed nodes.
func (t *sentenceWriter) addIdentities() {
	addEach(t, filter(t.f.nodes, t.f.hasSecondAgent), func(n *v1.Node) *v1.Reason {
		return reasons.New(reasons.TwoAgents, "node", n.GetId(), "address", n.GetAddress(), "second", n.GetSecondAgent().GetAddress())
	})
	addEach(t, t.f.claimedTwice, itself)
	addEach(t, filter(t.f.nodes, isRenamed), func(n *v1.Node) *v1.Reason {
		return reasons.New(reasons.NodeRenamed, "node", n.GetId(), "name", n.GetRenamedTo())
	})
}

// addIdentityFixes reports how to give each host its own identity.
func (t *sentenceWriter) addIdentityFixes() {
	if nodes := filter(t.f.nodes, t.f.hasSecondAgent); len(nodes) > 0 {
		t.addNew(reasons.FixTwoAgents, "node", nodes[0].GetId(), "second", nodes[0].GetSecondAgent().GetAddress())
	}
	if len(t.f.claimedTwice) > 0 {
		t.addNew(reasons.FixSameEndpoint)
	}
	t.addFirstNode(reasons.FixForgetName, isRenamed)
}

func (f *findings) hasSecondAgent(n *v1.Node) bool { return fsm.SecondAgent(n, f.now) != nil }
