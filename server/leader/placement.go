package leader

import (
	"slices"
	"strconv"
	"sync"
	"time"

	"roster/fsm"
	"roster/fsm/placement"
	"roster/fsm/planner"
	"roster/internal/health"
	"roster/internal/node"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// replanInterval is the maximum age of a placement while there are timeDependentNodes.
const replanInterval = 30 * time.Second

// place makes l.placed hold for a state, and reports whether there is a target. It computes a
// placement only if the state or the time has changed something that matters.
func (l *Loop) place(state *fsm.State, now time.Time) bool {
	own := l.topology(state)
	view := sync.OnceValue(func() placement.View {
		l.looked += state.NodeCount()
		return planner.Cluster(state, own, now).Placement(own)
	})
	if l.placed == nil || l.placed.view.Topology != own {
		l.placed, l.done = l.cfg.Planner.checkedFor(own), false
	}
	changed := l.impactSince(state, view, now)
	if l.done = l.done && changed == noImpact; changed != newTarget {
		l.placed.state = state
		return l.placed.err == nil
	}
	l.placed = l.cfg.Planner.place(state, view())
	if err := l.placed.err; err == nil {
		l.placementError = ""
	} else if err.Error() != l.placementError {
		l.placementError = err.Error()
		l.cfg.Logger.Error("nothing can be placed", "rev", state.Topology().GetRevision(), "error", err)
	}
	return l.placed.err == nil
}

// impactSince returns the greatest impact of the changes since l.placed last held. It looks only
// at the nodes that have changed, and at those that wait for a time.
func (l *Loop) impactSince(state *fsm.State, view func() placement.View, now time.Time) (most impact) {
	p := l.placed
	if p == nil || p.state.Cluster().GetEpoch() != state.Cluster().GetEpoch() || p.state.Index() > state.Index() {
		return newTarget
	}
	// Labels that no rule reads leave the loop index as it is.
	if p.state.LoopIndex() != state.LoopIndex() {
		if !sameRules(p.state, state) {
			most = p.ofRules(state, view())
		}
		changed, removed := state.ChangedNodes(p.state.Index())
		if len(removed) > 0 {
			return newTarget
		}
		for _, n := range changed {
			if l.looked++; most == newTarget {
				return newTarget
			}
			most = max(most, p.ofNode(n, now))
		}
	}
	ofTime, looked := p.ofTime(now)
	l.looked += looked
	return max(most, ofTime)
}

// timeDependentNodes returns the nodes whose placement may change only because time
// passes. Such a node is not up, has returned recently, has a service in backoff, or is
// not stable. A healthy cluster has no such nodes.
func timeDependentNodes(nodes []*v1.Node, policy *v1.Policy, now time.Time) []*v1.Node {
	return slice.Filter(nodes, func(n *v1.Node) bool {
		return n.GetState() != v1.NodeState_NODE_STATE_UP || n.GetReturnTime() != nil || len(n.GetBackoffs()) > 0 || !stable(n, policy, now)
	})
}

// stable reports whether all services that the node should serve have served for
// return_after, and none of them stands in for another node.
func stable(n *v1.Node, policy *v1.Policy, now time.Time) bool {
	return !slices.ContainsFunc(n.GetAssignments(), func(a *v1.Assignment) bool {
		return a.GetStandIn() || a.GetWanted() == v1.Wanted_WANTED_SERVING && !servedLongEnough(n, a.GetService(), policy, now)
	})
}

// servedLongEnough reports whether a service has served for return_after.
func servedLongEnough(n *v1.Node, service string, policy *v1.Policy, now time.Time) bool {
	_, recently := health.ReadyRecently(n, service, policy, now)
	return node.Serving(n, service) && !recently
}

// timeKey returns a cache key for the placement. It encodes the time-dependent facts
// about nodes: lost services and slots, stability after a return, and backoffs. The
// placement stays valid while the key and the state are unchanged.
func timeKey(nodes []*v1.Node, policy *v1.Policy, now time.Time) string {
	if len(nodes) == 0 {
		return ""
	}
	var key []byte
	add := func(yes bool) { key = strconv.AppendBool(key, yes) }
	for _, n := range nodes {
		add(health.StableAfterReturn(n, policy, now))
		for _, a := range n.GetAssignments() {
			add(health.Lost(n, a.GetService(), policy, now))
			add(node.SlotGone(n, []string{a.GetService()}, policy, now))
			add(health.StartIsInDoubt(n, a.GetService(), now))
			add(servedLongEnough(n, a.GetService(), policy, now))
		}
		for _, t := range n.GetBackoffs() {
			_, inBackoff := health.BackoffUntil(n, t.GetService(), now)
			add(inBackoff)
		}
	}
	return string(strconv.AppendInt(key, now.Unix()/int64(replanInterval.Seconds()), 10))
}
