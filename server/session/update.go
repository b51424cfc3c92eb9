package session

import (
	"slices"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"roster/fsm"
	"roster/fsm/effect"
	"roster/fsm/freeze"
	"roster/internal/maintenance"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// version orders the sets of a node. An agent never accepts an older set.
type version struct{ epoch, generation uint64 }

func (v version) before(w version) bool {
	return v.epoch < w.epoch || v.epoch == w.epoch && v.generation < w.generation
}

// agentUpdate is the version of an agent's set, and the conditions that are sent with the
// set, such as freezes. The conditions can change while the version stays the same.
type agentUpdate struct {
	version
	observe      bool
	keepQueue    bool
	drain        bool
	freezes      []nodeFreeze
	supersedes   *v1.SetVersion
	placedTasks  []string
	standbyTasks []string
}

func updateOf(state *fsm.State, n *v1.Node, freezes []*v1.Freeze) agentUpdate {
	return agentUpdate{
		version:    version{state.Cluster().GetEpoch(), node.SetGeneration(n)},
		observe:    n.GetMode() == v1.AgentMode_AGENT_MODE_OBSERVE,
		keepQueue:  maintenance.KeepsQueue(n),
		drain:      n.GetSettings().GetDrain() != nil,
		freezes:    freezesOf(freezes, n),
		supersedes: n.GetSupersedes(),
	}
}

// newerThan reports whether w has changes that the agent has not received yet.
func (w agentUpdate) newerThan(sent agentUpdate) bool {
	if w.version != sent.version {
		return sent.before(w.version)
	}
	sameFlags := w.observe == sent.observe && w.keepQueue == sent.keepQueue && w.drain == sent.drain
	sameTasks := slices.Equal(w.placedTasks, sent.placedTasks) && slices.Equal(w.standbyTasks, sent.standbyTasks)
	return !sameFlags || !sameTasks || !sameFreezes(w.freezes, sent.freezes) || !proto.Equal(w.supersedes, sent.supersedes)
}

// message returns the set of a node. now is the cluster's time.
func (w agentUpdate) message(node *v1.Node, now time.Time) *v1.SessionResponse {
	return &v1.SessionResponse{Message: &v1.SessionResponse_Set{Set: &v1.AssignmentSet{
		Epoch: w.epoch, Generation: w.generation, Assignments: assignmentsFor(node),
		Empty: len(node.GetAssignments()) == 0, Observe: w.observe, Freezes: freezeMessages(w.freezes, now), Supersedes: w.supersedes,
		StopDaemons: node.GetSettings().GetDrain().GetStopDaemons(),
		NeedsPool:   node.GetNeedsPool(),
		PlacedTasks: w.placedTasks, StandbyTasks: w.standbyTasks, KeepQueue: w.keepQueue, Drain: w.drain,
	}}}
}

// assignmentsFor returns the assignments of a node as its agent needs them. An agent knows no DNS, so
// a drain that waits for the secondaries gets a longer delay instead.
func assignmentsFor(n *v1.Node) []*v1.Assignment {
	return slice.Map(n.GetAssignments(), func(a *v1.Assignment) *v1.Assignment {
		if a.GetDnsWait() == nil {
			return a
		}
		closes, ends := effect.DrainCloses(n, a), effect.DrainEnds(n, a)
		a = node.CopyAssignment(a)
		a.DrainDelay, a.DrainTimeout = durationpb.New(closes.Sub(a.GetChangeTime().AsTime())), durationpb.New(ends.Sub(closes))
		a.DnsWait, a.AwaitedZone = nil, 0
		return a
	})
}

// nodeFreeze is a freeze with the services of one node that it covers.
type nodeFreeze struct {
	*v1.Freeze
	services []string
}

// freezesOf lists the freezes that cover services of a node. It uses no clock. Freezes
// that have ended are left out later, when the set is sent.
func freezesOf(freezes []*v1.Freeze, node *v1.Node) []nodeFreeze {
	var on []nodeFreeze
	for _, f := range freezes {
		if services := freeze.Services(f, node); len(services) > 0 {
			on = append(on, nodeFreeze{f, services})
		}
	}
	return on
}

func sameFreezes(a, b []nodeFreeze) bool {
	return slices.EqualFunc(a, b, func(x, y nodeFreeze) bool {
		return x.GetId() == y.GetId() && slices.Equal(x.services, y.services)
	})
}

// freezeMessages tells an agent how long each freeze still lasts.
func freezeMessages(on []nodeFreeze, now time.Time) []*v1.FrozenServices {
	var sent []*v1.FrozenServices
	for _, f := range on {
		if freeze.InForce(f.Freeze, now) {
			sent = append(sent, &v1.FrozenServices{
				Scope: f.GetScope(), Reason: reasons.Text(f.GetReason()), Services: f.services, NoRestart: f.GetNoRestart(),
				RemainingDuration: durationpb.New(f.GetExpireTime().AsTime().Sub(now)),
			})
		}
	}
	return sent
}
