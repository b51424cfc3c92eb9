package session

import (
	"maps"
	"slices"
	"time"

	"google.golang.org/grpc/codes"

	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server/leader"
	"roster/server/rpc/rpcerror"
)

// LeastCapability is the capability of the agents of 0.5.0. No other code needs to know older ones.
const LeastCapability = 5

// refuseOldAgent returns an error if an agent is too old for this member. Such an agent keeps its
// last set and calls again, so its node still serves. The hub remembers the call for the leader,
// which would otherwise take the node for dead.
func (h *Hub) refuseOldAgent(hello *v1.Hello) error {
	if hello.GetCapability() >= LeastCapability {
		return nil
	}
	node, instance, state := hello.GetNode(), hello.GetInstance(), h.cfg.Machine.State()
	if state.Node(node).GetInstance() == instance && !state.Retired(node, instance) {
		h.mu.Lock()
		defer h.mu.Unlock()
		h.oldAgents[node] = leader.Seen{Node: node, Instance: instance, Heard: time.Now()}
	}
	return rpcerror.New(codes.FailedPrecondition, reasons.AgentsTooOld, "%s", reasons.Text(reasons.New(reasons.AgentRefused, "nodes", node)))
}

// refusedCalls returns the last call of each old agent that may still be calling.
func (h *Hub) refusedCalls(now time.Time) []leader.Seen {
	h.mu.Lock()
	defer h.mu.Unlock()
	maps.DeleteFunc(h.oldAgents, func(_ string, call leader.Seen) bool { return now.Sub(call.Heard) >= leader.RefusedCallsWithin })
	return slices.Collect(maps.Values(h.oldAgents))
}

// RefusedNodes returns the nodes whose agents this member has refused lately as too old.
func (h *Hub) RefusedNodes() (ids []string) {
	for _, call := range h.refusedCalls(time.Now()) {
		ids = append(ids, call.Node)
	}
	return ids
}
