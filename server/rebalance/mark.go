package rebalance

import (
	"context"
	"slices"
	"time"

	"roster/fsm"
	"roster/fsm/freeze"
	"roster/fsm/safemode"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/session"
)

// mark proposes new node states and a change of safe mode in one command. If safe mode
// came one pass later, the moves that it must prevent could already have begun. If
// another leader entered safe mode, it continues until this leader has listened long
// enough itself.
func (l *Loop) mark(ctx context.Context, view *session.Liveness) {
	now := time.Now()
	if l.states.held(now) {
		return
	}
	state := l.cfg.Machine.State()
	nodes := state.Nodes()
	changes := view.Transitions(nodes, l.downAfter(state), now)
	var safeMode *storev1.SafeModeChange
	if state.SafeMode() == nil || view.Listened(now) {
		safeMode = l.judge(state, view.Silent(nodes, now), changes, l.cfg.Now())
	}
	if len(changes) == 0 && safeMode == nil {
		return
	}
	done := l.propose(ctx, fsm.Command(&storev1.SetNodeStates{Changes: changes, SafeMode: safeMode}))
	l.states.after(done, time.Now())
	if !done {
		return
	}
	for _, c := range changes {
		l.cfg.Logger.Info("node changes state", "node", c.GetId(), "state", c.GetState().String(), "reason", reasons.Text(c.GetReason()))
	}
	l.logSafeMode(state.SafeMode(), safeMode)
}

// judge returns the change of safe mode that the guard decides on, or nil.
func (l *Loop) judge(state *fsm.State, silent map[string]bool, changes []*storev1.NodeStateChange, now time.Time) *storev1.SafeModeChange {
	states := make(map[string]v1.NodeState, len(changes))
	for _, c := range changes {
		states[c.GetId()] = c.GetState()
	}
	return safemode.Decide(safemode.View{
		Nodes:  hosts(state.Nodes()),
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
}

// hosts leaves out the old names of renamed hosts, since no agent uses them any more.
func hosts(nodes []*v1.Node) []*v1.Node {
	renamed := func(n *v1.Node) bool { return n.GetRenamedTo() != "" }
	if !slices.ContainsFunc(nodes, renamed) {
		return nodes
	}
	return slices.DeleteFunc(slices.Clone(nodes), renamed)
}

func (l *Loop) logSafeMode(before *v1.SafeMode, change *storev1.SafeModeChange) {
	switch after := change.GetSafeMode(); {
	case change == nil:
	case after == nil:
		l.cfg.Logger.Warn("left safe mode", "reason", reasons.Text(change.GetReason()))
	case before == nil:
		l.cfg.Logger.Warn("entered safe mode: only floors are restored", "reason", reasons.Text(after.GetReason()))
	case after.GetSlow() && !before.GetSlow():
		l.cfg.Logger.Warn("in safe mode for safe_mode_max: one node of each pool is repaired at a time", "reason", reasons.Text(after.GetReason()))
	}
}

// expire deletes freezes whose time has passed. Only the agents of frozen nodes depend
// on this, since they learn from the record that a freeze has ended. All other code
// compares the end of a freeze with the time.
func (l *Loop) expire(ctx context.Context) {
	now := time.Now()
	if l.freezes.held(now) {
		return
	}
	written := l.cfg.Now()
	for _, f := range l.cfg.Machine.State().Freezes() {
		if freeze.InForce(f, written) {
			continue
		}
		done := l.propose(ctx, fsm.Command(&storev1.DeleteFreezes{Expired: true}))
		l.freezes.after(done, time.Now())
		return
	}
}
