package virtual

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"roster/fsm"
	"roster/integration/virtual/judge"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server"
)

// learnt is what the world knows of the committed entries.
type learnt struct {
	// state is the newest that any member has had.
	state  *fsm.State
	sets   map[string]judge.Version
	leader *member
	// written is the operator's file for the topology in force, and demands is what it asks.
	written *v1.Topology
	demands judge.Topology
	// restores has the epoch of each restore so far. A wrong clock can make a later one lower.
	restores []uint64
	// writes counts the states of the moment at.
	at     time.Time
	writes int
	// look and said are the newest observation and status.
	look *judge.Observation
	said *judge.Status
}

// state returns the newest state. The world is locked.
func (w *world) state() *fsm.State { return w.learnt.state }

// history numbers the epochs in the order in which they began, from 1. The world is locked.
func (w *world) history(epoch uint64) uint64 {
	return uint64(slices.Index(w.learnt.restores, epoch) + 2)
}

// record adds each new topology, set and event to the journal, as soon as one member has it.
func (w *world) record(ctx context.Context, m *server.Member) {
	for {
		changed := m.Changed()
		w.locked(func() { w.learn(m.State()) })
		select {
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}

func (w *world) learn(state *fsm.State) {
	before := w.learnt.state
	if before == nil {
		w.learnt.state, w.learnt.sets = state, map[string]judge.Version{}
		return
	}
	epoch, was := w.history(state.Cluster().GetEpoch()), w.history(before.Cluster().GetEpoch())
	if epoch < was || epoch == was && state.Index() <= before.Index() {
		return
	}
	w.learnt.state = state
	w.guardTime()
	if epoch != was || state.Topology().GetRevision() != before.Topology().GetRevision() {
		w.learnt.written = w.written(state.Effective().GetName())
		w.learnt.demands = demands(w.learnt.written, w.story.Hosts)
		w.log.note(judge.Fact{Kind: judge.Applied, Topology: w.learnt.demands})
	}
	if state.Cluster().GetSchema() != before.Cluster().GetSchema() {
		w.disturbMembers()
	}
	var events []*v1.Event
	if epoch == was {
		events, _, _ = state.Events(before.Index(), 1000) // a member that lacks old events has no new ones
	}
	w.learnDrains(before, state, events)
	for _, n := range state.Nodes() {
		if h := w.host(n.GetId()); h != nil && n.GetQueueMove().GetId() != before.Node(n.GetId()).GetQueueMove().GetId() {
			h.moveBegan = time.Now()
		}
		w.learnSet(state, n)
	}
	w.learnEvents(events)
}

// guardTime ends a run in which the cluster writes without end, so that no time passes.
func (w *world) guardTime() {
	if !time.Now().Equal(w.learnt.at) {
		w.learnt.at, w.learnt.writes = time.Now(), 0
	}
	if w.learnt.writes++; w.learnt.writes > 500 {
		panic("the cluster writes without end:\n" + w.log.last(12))
	}
}

// learnSet notes the set of a node, if it is new. After a restore, a node has none until it has
// reported.
func (w *world) learnSet(state *fsm.State, n *v1.Node) {
	v := judge.Version{Epoch: w.history(state.Cluster().GetEpoch()), Generation: n.GetGeneration()}
	if w.learnt.sets[n.GetId()] == v || n.GetUnconfirmed() {
		return
	}
	w.learnt.sets[n.GetId()] = v
	wants := map[string]judge.Want{}
	var standIns []string
	for _, a := range n.GetAssignments() {
		if a.GetStandIn() {
			standIns = append(standIns, a.GetService())
		}
		wants[a.GetService()] = judge.Serving
		if a.GetWanted() == v1.Wanted_WANTED_DRAINING {
			wants[a.GetService()] = judge.Draining
		}
	}
	h := w.host(n.GetId())
	if h != nil {
		for _, d := range h.daemons {
			d.assign(wants[d.service])
		}
	}
	inSafeMode := state.SafeMode() != nil && state.SafeMode().GetStartTime().AsTime().Before(state.Later(time.Now()))
	w.log.note(judge.Fact{
		Kind: judge.Set, Node: n.GetId(), Version: v, Wants: wants, SafeMode: inSafeMode, Drain: drainer(n), Outage: mayCauseOutage(n),
		Observes: h != nil && h.observes, StandIns: standIns,
	})
}

// learnDrains notes drains and undrains. Only the events show a drain that began and ended between two states.
func (w *world) learnDrains(before, state *fsm.State, events []*v1.Event) {
	for _, n := range state.Nodes() {
		drains := func(e *v1.Event) bool { return e.GetKind() == fsm.EventNodeDrain && e.GetNode() == n.GetId() }
		if drainer(n) != drainer(before.Node(n.GetId())) || slices.ContainsFunc(events, drains) {
			w.log.note(judge.Fact{Kind: judge.Ordered, Order: judge.OnNode, Node: n.GetId(), Drain: drainer(n)})
		}
	}
}

// quietEvents are left out of the timeline.
var quietEvents = []string{"node.update", "node.register", "node.suspect", "member.update"}

func (w *world) learnEvents(events []*v1.Event) {
	for _, e := range events {
		w.log.happens("event", e.GetKind(), cmp.Or(e.GetNode(), "-"), e.GetService())
		if slices.Contains(quietEvents, e.GetKind()) || w.host(e.GetNode()) == nil && e.GetNode() != "" {
			continue
		}
		text := reasons.Text(reasons.Event(e))
		w.checkTexts(reasons.Event(e), e.GetReason())
		if strings.HasPrefix(e.GetKind(), "maintenance.") && e.GetReason() != nil {
			text += ": " + reasons.Text(e.GetReason())
		}
		w.log.say("roster", "%s", text)
	}
}

// checkTexts notes the sentences that lack one of their values.
func (w *world) checkTexts(all ...*v1.Reason) {
	for _, r := range all {
		if lacking := reasons.Lacking(r); lacking != nil {
			w.log.breaks("text/no-value", "%s: %s", reasons.Key(lacking), reasons.Text(r))
		}
	}
}

func drainer(n *v1.Node) judge.Drainer {
	switch drain := n.GetSettings().GetDrain(); {
	case drain == nil:
		return ""
	case drain.GetMaintenance() != 0 && !drain.GetOutlastsMaintenance():
		return judge.ByMaintenance
	}
	return judge.ByOperator
}
