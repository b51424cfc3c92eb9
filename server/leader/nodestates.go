package leader

import (
	"context"
	"slices"
	"sync"
	"time"

	"roster/fsm"
	"roster/fsm/safemode"
	"roster/fsm/schema"
	"roster/internal/health"
	"roster/internal/maintenance"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// updateNodeStates proposes new node states and a change of safe mode in one command. If
// safe mode began one pass later, the moves that it must prevent could already have
// started. A new leader does not change an active safe mode until it has had enough time
// to hear from the agents.
func (l *Loop) updateNodeStates(ctx context.Context, liveness *Liveness) {
	now := time.Now()
	if l.states.waiting(now) {
		return
	}
	state := l.cfg.Machine.State()
	nodes := l.doubtful(state, liveness, now)
	changes := withoutHarmlessAbsences(state, liveness.Transitions(nodes, l.downAfter(state), now))
	var safeMode *storev1.SafeModeChange
	// Safe mode begins only with a node that is silent or fails a check.
	silent, active := liveness.Silent(nodes, now), state.SafeMode() != nil
	if !active && len(silent)+len(l.failingChecks(state)) > 0 || active && liveness.Listened(now) {
		safeMode = l.safeModeChange(state, silent, changes, l.cfg.Now())
	}
	if safeMode != nil && state.SafeMode() == nil && l.safeModeChange(state, l.lost(state, nodes, liveness, changes, now), changes, l.cfg.Now()) == nil {
		// Safe mode would begin only because of agents that may be looking for another member.
		safeMode = nil
	}
	changes = l.withClosedPorts(state, changes, liveness.TakeClosedPorts())
	if len(changes) == 0 && safeMode == nil {
		return
	}
	if !l.propose(ctx, &l.states, fsm.Command(&storev1.SetNodeStates{Changes: changes, SafeMode: safeMode})) {
		return
	}
	for _, c := range changes {
		l.cfg.Logger.Info("node changes state", "node", c.GetId(), "state", c.GetState().String(), "reason", reasons.Text(c.GetReason()))
		if closed := c.GetClosedServices(); len(closed) > 0 {
			l.cfg.Logger.Warn("services ended with their agent: their ports refuse connections", "node", c.GetId(), "services", closed)
		}
	}
	l.logSafeMode(state.SafeMode(), safeMode)
}

// withoutHarmlessAbsences leaves out the news that an agent whose session broke now misses its heartbeats too, if
// its node still answers. That news may start a stand-in, which a slow restart of an agent does not need.
func withoutHarmlessAbsences(state *fsm.State, changes []*storev1.NodeStateChange) []*storev1.NodeStateChange {
	peers := sync.OnceValue(func() health.Peers { return health.Count(state.Nodes()) })
	return slices.DeleteFunc(changes, func(c *storev1.NodeStateChange) bool {
		n := state.Node(c.GetId())
		return c.GetState() == n.GetState() && (state.Cluster().GetSchema() < schema.Sixth || peers().StillAnswers(n))
	})
}

func (l *Loop) doubtful(state *fsm.State, liveness *Liveness, now time.Time) []*v1.Node {
	nodes, looked := liveness.doubtful(state, now)
	l.looked += looked
	return nodes
}

// failingChecks returns the nodes on which a check fails. It looks only at changed records.
func (l *Loop) failingChecks(state *fsm.State) map[string]bool {
	if l.failing == nil || state.Index() < l.failingIndex {
		l.failing, l.failingIndex = map[string]bool{}, 0
	}
	changed, removed := state.ChangedNodes(l.failingIndex)
	for _, n := range changed {
		if _, l.failing[n.GetId()] = health.ChecksFailSince(n); !l.failing[n.GetId()] {
			delete(l.failing, n.GetId())
		}
	}
	for _, n := range removed {
		delete(l.failing, n.GetId())
	}
	l.looked, l.failingIndex = l.looked+len(changed), state.Index()
	return l.failing
}

// lost returns the silent nodes that are down, and those that went silent together with a node
// that is being marked down.
func (l *Loop) lost(state *fsm.State, nodes []*v1.Node, liveness *Liveness, changes []*storev1.NodeStateChange, now time.Time) map[string]bool {
	lost := map[string]bool{}
	if slices.ContainsFunc(changes, func(c *storev1.NodeStateChange) bool { return c.GetState() == v1.NodeState_NODE_STATE_DOWN }) {
		lost = liveness.NearlyDown(nodes, l.downAfter(state), now)
	}
	for id := range liveness.Silent(nodes, now) {
		lost[id] = lost[id] || state.Node(id).GetState() == v1.NodeState_NODE_STATE_DOWN
	}
	return lost
}

// safeModeChange returns the change of safe mode, or nil.
func (l *Loop) safeModeChange(state *fsm.State, silent map[string]bool, changes []*storev1.NodeStateChange, now time.Time) *storev1.SafeModeChange {
	l.looked += state.NodeCount()
	states := make(map[string]v1.NodeState, len(changes))
	for _, c := range changes {
		states[c.GetId()] = c.GetState()
	}
	change := safemode.Decide(safemode.View{
		Nodes:  hosts(state),
		Silent: func(node string) bool { return silent[node] },
		Down: func(node string) bool {
			s, changes := states[node]
			if !changes {
				s = state.Node(node).GetState()
			}
			return s == v1.NodeState_NODE_STATE_DOWN
		},
		SafeMode: state.SafeMode(), Override: state.SafeModeOverride(), Policy: l.topology(state).GetPolicy(), Now: now,
	})
	if change != nil {
		state.DropNewerFields(change)
	}
	return change
}

// hosts returns the nodes whose silence may mean a fault. The old record of a renamed node has no
// agent, and a maintenance may stop the hosts that it has granted.
func hosts(state *fsm.State) []*v1.Node {
	var granted []string
	if m := state.Maintenance(); maintenance.Active(m) {
		granted = maintenance.In(m, maintenance.Working, maintenance.Returning)
	}
	excused := func(n *v1.Node) bool { return n.GetRenamedTo() != "" || slices.Contains(granted, n.GetId()) }
	if !slices.ContainsFunc(state.Nodes(), excused) {
		return state.Nodes()
	}
	return slices.DeleteFunc(slices.Clone(state.Nodes()), excused)
}

func (l *Loop) logSafeMode(before *v1.SafeMode, change *storev1.SafeModeChange) {
	switch after := change.GetSafeMode(); {
	case change == nil:
	case after == nil:
		l.cfg.Logger.Warn("left safe mode", "reason", reasons.Text(change.GetReason()))
	case before == nil:
		l.cfg.Logger.Warn("entered safe mode: only spares start, and floors are restored", "reason", reasons.Text(after.GetReason()))
	case after.GetSlow() && !before.GetSlow():
		l.cfg.Logger.Warn("in safe mode for safe_mode_max: all repairs are made again", "reason", reasons.Text(after.GetReason()))
	}
}
