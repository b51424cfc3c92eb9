package session

import (
	"cmp"
	"context"
	"maps"
	"sync"
	"time"

	"google.golang.org/grpc/codes"

	"roster/fsm"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/channel"
	"roster/server/rpc/rpcerror"
	"roster/server/trust/auth"
)

const (
	// endsWithin is how long a new agent waits for the previous agent's session to end. The
	// leader learns of an ended session up to half a second late.
	endsWithin = 1200 * time.Millisecond
	// provenAfter is how many heartbeats an agent must keep being refused to prove that two
	// agents are running. If the other agent were dead, the leader would notice sooner.
	provenAfter = 3
)

// refusedAgents remembers since when each agent has been refused.
type refusedAgents struct {
	mu      sync.Mutex
	periods map[agentKey]refusalPeriod
}

// agentKey identifies one process of an agent.
type agentKey struct{ node, instance, process string }

type refusalPeriod struct{ first, last time.Time }

// lasts records a refusal, and reports whether the agent has been refused for at least
// d.
func (t *refusedAgents) lasts(c *storev1.RegisterNode, d time.Duration, now time.Time) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	maps.DeleteFunc(t.periods, func(_ agentKey, r refusalPeriod) bool { return now.Sub(r.last) >= time.Minute })
	if t.periods == nil {
		t.periods = map[agentKey]refusalPeriod{}
	}
	key := agentKey{c.GetId(), c.GetInstance(), c.GetProcess()}
	first := cmp.Or(t.periods[key].first, now)
	t.periods[key] = refusalPeriod{first, now}
	return now.Sub(first) >= d
}

// recordSecondAgent records in the state that a node has a second running agent. An agent
// that only restarted is refused for a moment, and not recorded. A failed write is not
// repeated, since the agent tries again.
func (h *Hub) recordSecondAgent(ctx context.Context, c *storev1.RegisterNode) {
	now := time.Now()
	if !h.refused.lasts(c, provenAfter*h.cfg.Heartbeat, now) || !h.refusalLog.Allow(c.GetId(), now) {
		return
	}
	limited, cancel := context.WithTimeout(ctx, writeWithin)
	defer cancel()
	_, err := h.cfg.Proposer.Propose(limited, auth.Caller(ctx).URI(), "", fsm.Command(&storev1.NoteAgent{
		Id: c.GetId(), Instance: c.GetInstance(), Address: c.GetAddress(), Reason: reasons.New(reasons.NodeInUse, "node", c.GetId()),
	}))
	if err != nil {
		h.refusalLog.Forget(c.GetId())
		h.cfg.Logger.Debug("cannot record that an agent was refused", "node", c.GetId(), "error", err)
	}
}

// awaitSessionEnd waits up to endsWithin for the node to leave the state up, which
// happens when its session ends. It returns false on timeout.
func (h *Hub) awaitSessionEnd(ctx context.Context, node string) bool {
	ctx, cancel := context.WithTimeout(ctx, endsWithin)
	defer cancel()
	for {
		n, changed := h.cfg.Machine.State().NodeAndWatch(node)
		if n.GetState() != v1.NodeState_NODE_STATE_UP {
			return true
		}
		if !channel.Wait(ctx, changed) {
			return false
		}
	}
}

// awaitFormerName refuses the agent of a renamed host while the node with the old name is
// still up. Otherwise the host would be counted twice. If the old node stays up for
// provenAfter heartbeats, it must be a different host, and the agent is accepted.
func (h *Hub) awaitFormerName(ctx context.Context, c *storev1.RegisterNode) error {
	state := h.cfg.Machine.State()
	if !fsm.MayBeRenamed(state.Node(c.GetId()), c) {
		return nil
	}
	old := fsm.FormerName(state.Nodes(), c.GetId(), c.GetInstance(), c.GetAddress())
	if old.GetState() != v1.NodeState_NODE_STATE_UP || h.awaitSessionEnd(ctx, old.GetId()) || h.refused.lasts(c, provenAfter*h.cfg.Heartbeat, time.Now()) {
		return nil
	}
	return rpcerror.New(codes.Unavailable, rpcerror.Busy, "the agent's folder is that of node %s, which still counts as up: try again", old.GetId())
}
