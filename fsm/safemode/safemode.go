// Package safemode decides when safe mode begins and ends. Safe mode begins when many
// nodes go silent at once, which may be a network fault.
//
// The package must not know which moves safe mode holds back; package rollout does. It is
// pure: the time is an argument. Begin reading at [Decide].
package safemode

import (
	"slices"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/fsm/location"
	"roster/fsm/placement"
	"roster/fsm/topology"
	"roster/internal/health"
	"roster/internal/node"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

const (
	// minLost is the lowest number of lost nodes that can begin safe mode.
	// Fewer are normal machine failures.
	minLost = 3
	// emptyCounts is how long before safe mode an empty node may have gone down, and still keep it on.
	emptyCounts = 10 * time.Second
	// maxNamed limits how many nodes the safe mode record names.
	maxNamed = 100
)

// View holds the input of Decide.
type View struct {
	// All registered nodes, including those whose agents only observe.
	Nodes []*v1.Node
	// Silent reports whether a node has been silent for two heartbeats. A broken
	// session alone does not count as silence.
	Silent func(node string) bool
	// Down reports whether a node is down, or is being marked down in this pass.
	// Silent nodes do not begin safe mode until one of them is down. If Down is nil,
	// silence is enough.
	Down func(node string) bool
	// Safe mode in force; nil if none is.
	SafeMode *v1.SafeMode
	// The operator's order to prevent safe mode; nil if none was given.
	Override *v1.SafeModeOverride
	// Fields that the policy does not set have their defaults.
	Policy *v1.Policy
	// The leader's time.
	Now time.Time
}

// Decide returns the change to safe mode, or nil if nothing changes. The leader
// calls it in the pass that marks nodes down, and writes both results in one
// command.
//
// If many nodes go silent at once, a network fault is more likely than the
// failure of all these nodes. The exception is a whole zone or region: it can
// fail at once, while the members still hear the other nodes.
//
// A node with a failing daemon check counts like a silent node. If a shared
// database fails, the checks fail on one node after another. Such a safe mode ends when
// the checks pass, also if a few hosts have died meanwhile.
//
// Nodes that have been lost for replace_after do not count, because other nodes
// already have their slots. Neither do nodes that are drained and empty, or still wait for a pool.
func Decide(v View) *storev1.SafeModeChange {
	if v.SafeMode == nil && v.fewLost() {
		return nil
	}
	v.Policy = topology.Effective(&v1.Topology{Policy: v.Policy}).GetPolicy()
	v.Nodes = v.recent()
	s := v.findSilence()
	if v.SafeMode == nil {
		if !s.suspicious(v) || overridden(v) || !v.anyDown(s) {
			return nil
		}
		return &storev1.SafeModeChange{SafeMode: s.safeMode(v, timestamppb.New(v.Now))}
	}
	if why := s.endReason(v); why != nil {
		return &storev1.SafeModeChange{Reason: why}
	}
	mode := s.safeMode(v, v.SafeMode.GetStartTime())
	slowFrom := mode.GetStartTime().AsTime().Add(v.Policy.GetSafeModeMax().AsDuration())
	mode.Slow = v.SafeMode.GetSlow() || !v.Now.Before(slowFrom)
	if proto.Equal(mode, v.SafeMode) {
		return nil
	}
	return &storev1.SafeModeChange{SafeMode: mode}
}

// fewLost reports whether too few nodes are lost to begin safe mode.
func (v View) fewLost() bool {
	lost := 0
	for _, n := range v.Nodes {
		if v.lost(n) {
			if lost++; lost >= minLost {
				return false
			}
		}
	}
	return true
}

// recent leaves out nodes that should have no clients, and those that have been down, or have failed
// a check, for replace_after. It measures this time at the start of safe mode, or now if safe
// mode is off.
func (v View) recent() []*v1.Node {
	at := v.Now
	if v.SafeMode != nil {
		at = v.SafeMode.GetStartTime().AsTime()
	}
	return slices.DeleteFunc(slices.Clone(v.Nodes), func(n *v1.Node) bool {
		// The last report of a drained node may still have sessions, if its host went off first.
		drained := n.GetSettings().GetDrain() != nil && len(n.GetAssignments()) == 0
		if drained || node.WhollyUnplaced(n) {
			return true
		}
		if v.Silent(n.GetId()) {
			return n.GetState() == v1.NodeState_NODE_STATE_DOWN && n.GetStateChangeTime() != nil && !at.Before(n.GetStateChangeTime().AsTime().Add(v.countsDown(n)))
		}
		since, fails := health.ChecksFailSince(n)
		return fails && !at.Before(since.Add(v.replaceAfter()))
	})
}

// countsDown returns how long a node counts after it was marked down. One that is known to serve
// nothing may have been switched off while it was drained, so it then begins no safe mode.
func (v View) countsDown(n *v1.Node) time.Duration {
	switch {
	case len(n.GetAssignments()) > 0 || len(n.GetReports()) == 0:
		return v.replaceAfter()
	case v.SafeMode == nil:
		return 0
	}
	return emptyCounts
}

// lost reports whether a node is silent, or a check fails on it.
func (v View) lost(n *v1.Node) bool {
	_, fails := health.ChecksFailSince(n)
	return fails || v.Silent(n.GetId())
}

// silence lists the silent nodes and the nodes that fail a check.
type silence struct {
	silent     []string // sorted
	failing    []string // heard, but a check fails there; sorted
	registered int
	place      string // set if the lost nodes are exactly one zone or region: `zone=a1`
}

// lost returns the number of nodes that are silent or fail a check.
func (s silence) lost() int { return len(s.silent) + len(s.failing) }

func (v View) findSilence() silence {
	// If other nodes are still heard, one zone or region may have failed.
	s := silence{registered: len(v.Nodes), place: location.Exactly(v.Nodes, v.lost)}
	for _, n := range v.Nodes {
		switch {
		case v.Silent(n.GetId()):
			s.silent = append(s.silent, n.GetId())
		case v.lost(n):
			s.failing = append(s.failing, n.GetId())
		}
	}
	slices.SortFunc(s.silent, placement.Compare)
	slices.SortFunc(s.failing, placement.Compare)
	return s
}

// suspicious reports whether so many nodes are lost that a common cause is likely: the
// network, or a shared database.
func (s silence) suspicious(v View) bool {
	return s.lost() >= minLost && s.lost()*100 > v.safeModeAbove()*s.registered && s.place == ""
}

// causedByChecks reports whether the silent nodes alone have at no time been enough to begin safe mode.
func (s silence) causedByChecks(v View) bool {
	if v.SafeMode != nil && !v.SafeMode.GetCausedByChecks() {
		return false
	}
	isSilent := func(n *v1.Node) bool { return v.Silent(n.GetId()) }
	onlySilent := silence{silent: s.silent, registered: s.registered, place: location.Exactly(v.Nodes, isSilent)}
	return !onlySilent.suspicious(v)
}

// endReason returns why safe mode ends, or nil if it continues.
func (s silence) endReason(v View) *v1.Reason {
	switch {
	case overridden(v):
		return reasons.With(reasons.New(reasons.OperatorOverrode), v.Override.GetReason())
	case s.lost() == 0:
		return reasons.New(reasons.AllNodesHeard)
	case len(s.failing) == 0 && s.causedByChecks(v):
		return reasons.New(reasons.ChecksPassAgain)
	case s.lost()*200 < v.safeModeAbove()*s.registered:
		return reasons.New(reasons.FewNodesSilent, "silent", reasons.Number(s.lost()), "registered", reasons.Number(s.registered), "percent", reasons.Number(v.safeModeAbove()))
	case s.place != "":
		return reasons.New(reasons.OnePlaceSilent, "silent", reasons.Number(s.lost()), "place", s.place)
	}
	return nil
}

func (s silence) safeMode(v View, since *timestamppb.Timestamp) *v1.SafeMode {
	why := reasons.New(reasons.ManyNodesSilent, "silent", reasons.Number(len(s.silent)), "registered", reasons.Number(s.registered))
	if len(s.failing) > 0 {
		why = reasons.New(reasons.ManyChecksFail, "failing", reasons.Number(len(s.failing)), "registered", reasons.Number(s.registered), "silent", reasons.NumberOrEmpty(len(s.silent)))
	}
	return &v1.SafeMode{
		StartTime: since, CausedByChecks: s.causedByChecks(v), Reason: why, RegisteredNodeCount: uint32(s.registered),
		SilentNodes: s.silent[:min(len(s.silent), maxNamed)], SilentNodeCount: uint32(len(s.silent)),
		FailingNodes: s.failing[:min(len(s.failing), maxNamed)], FailingNodeCount: uint32(len(s.failing)),
	}
}

// anyDown reports whether a silent node is marked down, or a node fails its check.
// Roster replaces nodes only in these two cases, so only they need safe mode.
func (v View) anyDown(s silence) bool {
	return v.Down == nil || len(s.failing) > 0 || slices.ContainsFunc(s.silent, v.Down)
}

// overridden reports whether an operator prevents safe mode.
func overridden(v View) bool {
	return v.Override != nil && v.Now.Before(v.Override.GetExpireTime().AsTime())
}

func (v View) safeModeAbove() int { return int(v.Policy.GetSafeModeAbove().GetValue()) }

func (v View) replaceAfter() time.Duration { return v.Policy.GetReplaceAfter().AsDuration() }
