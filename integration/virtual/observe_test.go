package virtual

import (
	"slices"
	"time"

	"roster/fsm"
	"roster/integration/virtual/judge"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

const (
	lookEvery = 500 * time.Millisecond
	// startBound is the longest time that a start may be in progress.
	startBound = 65 * time.Second
)

// pass lets time pass, and observes the cluster regularly.
func (w *world) pass(d time.Duration) {
	for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(min(lookEvery, time.Until(end))) {
		w.observe()
	}
}

// observe adds an observation of the cluster to the history.
func (w *world) observe() {
	for _, h := range w.hosts {
		h.holds()
	}
	state, leader := w.newest()
	if leader != w.leader {
		w.disturb("%s leads (before: %s)", leader, w.leader)
		w.leader = leader
	}
	if state == nil {
		return
	}
	look := judge.Observation{
		Leader: leader != "", Sure: map[string]int{}, Eligible: map[string][]string{}, Starting: map[string]bool{}, Failed: map[string]string{},
	}
	look.RepairAllowed = len(state.Freezes()) == 0 && state.SafeMode() == nil && state.Effective() != nil &&
		!w.approves && state.Effective().GetPolicy().GetRepair() == v1.Automation_AUTOMATION_AUTO
	for _, h := range w.hosts {
		w.observeHost(&look, state, h)
	}
	w.note(judge.Fact{Kind: judge.Looked, Look: look})
}

// newest returns the newest state that any member has, and the name of the leader, if
// it reaches a majority.
func (w *world) newest() (state *fsm.State, leader string) {
	for _, m := range w.members {
		if m.run == nil {
			continue
		}
		if s := m.run.State(); state == nil || s.Index() > state.Index() {
			state = s
		}
	}
	if m := w.leading(); m != nil {
		leader = m.name
	}
	return state, leader
}

// leading returns the member that leads a majority, or nil.
func (w *world) leading() *member {
	for _, m := range w.members {
		if m.run == nil {
			continue
		}
		reached := 1
		for _, other := range w.members {
			if other != m && other.run != nil && !w.net.IsCut(m.name, other.name) {
				reached++
			}
		}
		if id, ok := m.run.Leader(); ok && id == m.id && reached > len(w.members)/2 {
			return m
		}
	}
	return nil
}

// connected reports whether a host's agent runs and can reach every member that the
// leader can reach. The agent may have its session with another member, but then it
// notices the fault in time.
func (w *world) connected(h *host) bool {
	leader := w.leading()
	if h.agent == nil || leader == nil {
		return false
	}
	for _, m := range w.members {
		if m.run != nil && (m == leader || !w.net.IsCut(m.name, leader.name)) && w.net.IsCut(h.id, m.name) {
			return false
		}
	}
	return true
}

// observeHost adds to an observation what a host can do, and what it does.
func (w *world) observeHost(look *judge.Observation, state *fsm.State, h *host) {
	n, connected := state.Node(h.id), w.connected(h)
	if n == nil || h.agent == nil {
		return
	}
	now := time.Now()
	wanted, mayStandIn, busy := map[string]*v1.Assignment{}, true, false
	for _, a := range n.GetAssignments() {
		wanted[a.GetService()] = a
		busy = busy || a.GetStandIn() || a.GetWanted() == v1.Wanted_WANTED_DRAINING
		for _, p := range state.Effective().GetPools() {
			mayStandIn = mayStandIn && (p.GetName() != a.GetPool() || p.StandIn == nil || p.GetStandIn())
		}
	}
	for _, name := range services {
		s, a := h.look(name), wanted[name]
		if a == nil {
			if connected && n.GetState() == v1.NodeState_NODE_STATE_UP && !s.broken && !s.mute && !s.ignores && !s.running && !n.GetSettings().GetCordoned() && n.GetSettings().GetDrain() == nil &&
				n.GetHostFreeze() == "" && n.GetAhead() == nil && !n.GetUnconfirmed() && mayStandIn && !busy && backoff(n, name) == "" {
				look.Eligible[name] = append(look.Eligible[name], h.id)
			}
			if why := backoff(n, name); why != "" {
				look.Failed[name] = why
			}
			continue
		}
		if a.GetWanted() != v1.Wanted_WANTED_SERVING {
			continue
		}
		since := a.GetChangeTime().AsTime()
		fresh := s.answered.Before(since)
		switch {
		case s.answers && connected:
			look.Sure[name]++
		case s.answers:
		case fresh && now.Sub(since) < startBound, s.running && !s.hung && now.Sub(s.started) < startBound: // in the second case, its own agent restarts it
			look.Starting[name] = true
		case fresh:
			i := slices.IndexFunc(n.GetReports(), func(r *v1.ServiceReport) bool { return r.GetService() == name })
			if i >= 0 && n.GetReports()[i].GetDetail() != "" {
				look.Failed[name] = n.GetReports()[i].GetDetail()
			}
		}
	}
}

func backoff(n *v1.Node, service string) string {
	for _, t := range n.GetBackoffs() {
		if t.GetService() == service {
			return reasons.Text(t.GetReason()) + " "
		}
	}
	return ""
}
