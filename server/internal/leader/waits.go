package leader

import (
	"cmp"
	"slices"
	"time"

	"roster/fsm"
	"roster/fsm/placement"
	"roster/fsm/record"
	"roster/fsm/rollout"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
	"roster/server/internal/moment"
)

// longestUnheard limits the wait for nodes that the leader does not hear, both for each wave
// and for each node.
const longestUnheard = 2 * DefaultHeartbeat

// heardNodes returns a function for rollout.View.Heard. Its answers do not change during a
// pass, so that all decisions of the pass agree. It also updates l.unheardSince.
func (l *Loop) heardNodes(state *fsm.State, liveness *Liveness, clock time.Time) func(node string) bool {
	since := map[string]time.Time{}
	for _, n := range l.doubtful(state, liveness, clock) {
		if !liveness.HeardRecently(n.GetId(), n.GetInstance(), clock) {
			since[n.GetId()] = cmp.Or(l.unheardSince[n.GetId()], clock)
		}
	}
	l.unheardSince = since
	return func(node string) bool { return since[node].IsZero() }
}

// waitsForUnheard reports whether a wave must wait for nodes that are up but were not
// heard recently. The wave waits only if hearing them would change its moves, so that
// the waves match the plan. The wait is usually short: an agent has just reported, and
// its member has not told the leader yet. Repairs never wait.
func (l *Loop) waitsForUnheard(state *fsm.State, view rollout.View, step rollout.Step, clock time.Time) bool {
	heard := view.Heard
	late := func(n *v1.Node) bool {
		return n.GetState() == v1.NodeState_NODE_STATE_UP && !heard(n.GetId()) && clock.Sub(l.unheardSince[n.GetId()]) < longestUnheard
	}
	view.Heard = func(node string) bool { return heard(node) || late(state.Node(node)) }
	repairs := slices.ContainsFunc(step.Moves, func(m *v1.Move) bool { return m.GetCause() == v1.Cause_CAUSE_REPAIR })
	if repairs || len(step.Moves) == 0 || !slices.ContainsFunc(view.Nodes, late) ||
		slices.EqualFunc(step.Moves, rollout.Next(view).Moves, equal) {
		l.unheard = time.Time{}
		return false
	}
	l.unheard = cmp.Or(l.unheard, clock)
	return clock.Sub(l.unheard) < longestUnheard
}

// waitsForBalancers reports whether a wave must wait because it drains too early. Its other moves wait
// too, so that the waves match the plan. If some cannot wait, step keeps only those.
func waitsForBalancers(view rollout.View, step *rollout.Step) bool {
	if !drainsTooEarly(view, step.Moves) {
		return false
	}
	step.Moves = slice.Filter(step.Moves, restoresService)
	return len(step.Moves) == 0
}

// drainsTooEarly reports whether a wave drains a service less than drain_delay after its start on
// another node. Balancers and resolvers need that time to begin to use the new node. A drain by
// hand waits only for the starts that follow it.
func drainsTooEarly(view rollout.View, moves []*v1.Move) bool {
	draining, since := map[string][]string{}, map[string]time.Time{} // services by node, and the earliest start that counts by service
	for _, m := range moves {
		if m.GetAction() == v1.Action_ACTION_DRAIN {
			draining[m.GetNode()] = append(draining[m.GetNode()], m.GetService())
		}
	}
	for _, n := range view.Nodes {
		var ordered time.Time
		for _, service := range draining[n.GetId()] {
			if drain := n.GetSettings().GetDrain(); drain != nil && drain.GetMaintenance() == 0 {
				ordered = drain.GetCreateTime().AsTime()
			}
			if other, known := since[service]; !known || ordered.Before(other) {
				since[service] = ordered
			}
		}
	}
	delay := view.Topology.GetPolicy().GetDrainDelay().AsDuration()
	return len(since) > 0 && slices.ContainsFunc(view.Nodes, func(n *v1.Node) bool {
		return slices.ContainsFunc(n.GetAssignments(), func(a *v1.Assignment) bool {
			ordered, drains := since[a.GetService()]
			return drains && !a.GetChangeTime().AsTime().Before(ordered) && justStarted(n, a, delay, view.Now)
		})
	})
}

// justStarted reports whether a service has started, and became ready less than delay ago. The report
// has the agent's time, which may be wrong, so the assignment's time bounds the answer.
func justStarted(n *v1.Node, a *v1.Assignment, delay time.Duration, now time.Time) bool {
	ready := now.Sub(record.Report(n, a.GetService()).GetChangeTime().AsTime())
	return record.Ready(n, a.GetService()) && ready >= 0 && ready < delay && now.Sub(a.GetChangeTime().AsTime()) < record.StartDeadline+delay
}

// restoresService reports whether a move gives clients a node that they lack.
func restoresService(m *v1.Move) bool {
	return m.GetAction() != v1.Action_ACTION_DRAIN && (m.GetCause() == v1.Cause_CAUSE_REPAIR || m.GetAction() == v1.Action_ACTION_UNDRAIN || m.GetStandIn())
}

// The first placement waits until no new node has registered for Config.Quiet. The wait
// ends no later than maxFirstWait after the first registration.
const (
	defaultQuiet = 5 * time.Second
	maxFirstWait = 30 * time.Second
)

// tooEarly reports whether the first placement must wait, because nodes still register.
// It need not wait if every pool is full and further nodes would not change its size.
// Services that are placed too early must be moved later, a few nodes at a time.
func tooEarly(state *fsm.State, target *placement.Target, quiet time.Duration, now time.Time) bool {
	if filled(target) {
		return false
	}
	var first, last time.Time
	for _, n := range state.Nodes() {
		if len(n.GetAssignments()) > 0 {
			return false
		}
		at := n.GetRegisterTime().AsTime()
		first = moment.Earlier(cmp.Or(first, at), at)
		last = moment.Later(last, at)
	}
	return now.Sub(last) < quiet && now.Sub(first) < maxFirstWait
}

// filled reports whether every pool has all the nodes that it wants, and new nodes
// would not change that.
func filled(target *placement.Target) bool {
	return len(target.Shortages) == 0 && !slices.ContainsFunc(target.Sizes, func(size placement.PoolSize) bool { return size.Open })
}

// maxWindows limits the total wait for returning nodes, in multiples of down_after. If
// many nodes are unstable, some are always returning, and the wait would never end.
const maxWindows = 3

// waitsForReturning reports whether the next wave must wait for nodes that come back.
func (l *Loop) waitsForReturning(state *fsm.State, now time.Time) bool {
	window := l.downAfter(state)
	if !returning(state, window, now) {
		l.returns = time.Time{}
		return false
	}
	// Begin a new wait if the last check is old: it saw different returning nodes.
	if l.returns.IsZero() || now.Sub(l.returnsSeen) > window {
		l.returns = now
	}
	l.returnsSeen = now
	return now.Sub(l.returns) < maxWindows*window
}

// minReturning is how many nodes must come back at once before the loop assumes a common
// cause.
const minReturning = 3

// returning reports whether at least minReturning nodes came back within window. In safe
// mode, one node is enough while others are still down. A network fault has then probably
// ended, and the other nodes will return soon. Replacing them would be needless.
func returning(state *fsm.State, window time.Duration, now time.Time) bool {
	back, away := 0, 0
	for _, n := range state.Nodes() {
		switch {
		case n.GetState() == v1.NodeState_NODE_STATE_DOWN:
			away++
		case n.GetReturnTime() != nil && now.Before(n.GetReturnTime().AsTime().Add(window)):
			back++
		}
	}
	return back >= minReturning || back > 0 && away > 0 && state.SafeMode() != nil
}
