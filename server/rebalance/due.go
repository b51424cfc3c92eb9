package rebalance

import (
	"encoding/binary"
	"hash/fnv"
	"slices"
	"time"

	"roster/fsm/record"
	v1 "roster/proto/roster/v1"
)

// replanInterval is how often placement runs again while some nodes are restless, even if no
// change is known.
const replanInterval = 30 * time.Second

// timeDependentNodes returns the nodes whose placement may change with time alone. They are down,
// have returned recently, or have a service in backoff. Or one of their services is not
// as wanted, has served only for a short time, or stands in for another node. A healthy
// cluster has no such nodes.
func timeDependentNodes(nodes []*v1.Node, policy *v1.Policy, now time.Time) (found []*v1.Node) {
	for _, n := range nodes {
		if n.GetState() != v1.NodeState_NODE_STATE_UP || n.GetReturnTime() != nil || len(n.GetBackoffs()) > 0 || !atRest(n, policy, now) {
			found = append(found, n)
		}
	}
	return found
}

// atRest reports whether all services that the node should serve have served for
// return_after, and none of them stands in for another node.
func atRest(n *v1.Node, policy *v1.Policy, now time.Time) bool {
	return !slices.ContainsFunc(n.GetAssignments(), func(a *v1.Assignment) bool {
		return a.GetStandIn() || a.GetWanted() == v1.Wanted_WANTED_SERVING && !proven(n, a.GetService(), policy, now)
	})
}

// proven reports whether a service has served for return_after.
func proven(n *v1.Node, service string, policy *v1.Policy, now time.Time) bool {
	_, recently := record.ReadyRecently(n, service, policy, now)
	return record.Serving(n, service) && !recently
}

// timeHash returns a hash of everything about the restless nodes that depends only on
// the time: which services and slots are lost, which nodes and services are reliable
// again, and which services must not be placed. While this hash and the state stay the
// same, the placement does too.
func timeHash(restless []*v1.Node, policy *v1.Policy, now time.Time) uint64 {
	if len(restless) == 0 {
		return 0
	}
	h := fnv.New64a()
	var bits []byte
	say := func(yes bool) {
		if yes {
			bits = append(bits, 1)
		} else {
			bits = append(bits, 0)
		}
	}
	for _, n := range restless {
		say(record.StableAfterReturn(n, policy, now))
		for _, a := range n.GetAssignments() {
			say(record.Lost(n, a.GetService(), policy, now))
			say(record.SlotGone(n, []string{a.GetService()}, policy, now))
			say(proven(n, a.GetService(), policy, now))
		}
		for _, t := range n.GetBackoffs() {
			_, barred := record.BackoffUntil(n, t.GetService(), now)
			say(barred)
		}
	}
	bits = binary.AppendVarint(bits, now.Unix()/int64(replanInterval.Seconds()))
	_, _ = h.Write(bits) // a hash never returns an error
	return h.Sum64()
}
