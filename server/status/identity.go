package status

import (
	"roster/fsm"
	"roster/fsm/floor"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// claimedTwice returns one reason for each set of nodes that claim the same endpoint.
func claimedTwice(nodes []*v1.Node) (all []*v1.Reason) {
	reported := map[string]bool{}
	for _, server := range floor.FindShared(nodes) {
		if r := server.Reason(); !reported[r.GetArgs()["nodes"]] {
			reported[r.GetArgs()["nodes"]], all = true, append(all, r)
		}
	}
	return all
}

// addIdentities reports nodes with two agents, duplicate endpoints, and renamed nodes.
func (t *sentenceWriter) addIdentities() {
	addEach(t, slice.Filter(t.f.nodes, t.f.hasSecondAgent), func(n *v1.Node) *v1.Reason {
		return reasons.New(reasons.TwoAgents, "node", n.GetId(), "address", n.GetAddress(), "second", n.GetSecondAgent().GetAddress())
	})
	addEach(t, t.f.claimedTwice, itself)
	addEach(t, slice.Filter(t.f.nodes, isRenamed), func(n *v1.Node) *v1.Reason {
		return reasons.New(reasons.NodeRenamed, "node", n.GetId(), "name", n.GetRenamedTo())
	})
}

// addIdentityFixes reports how to give each host its own identity.
func (t *sentenceWriter) addIdentityFixes() {
	if nodes := slice.Filter(t.f.nodes, t.f.hasSecondAgent); len(nodes) > 0 {
		t.addNew(reasons.FixTwoAgents, "node", nodes[0].GetId(), "second", nodes[0].GetSecondAgent().GetAddress())
	}
	if len(t.f.claimedTwice) > 0 {
		t.addNew(reasons.FixSameEndpoint)
	}
	t.addFirstNode(reasons.FixForgetName, isRenamed)
}

func (f *findings) hasSecondAgent(n *v1.Node) bool { return fsm.SecondAgent(n, f.now) != nil }
