package leader

import (
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/proto"

	"roster/fsm"
	"roster/fsm/placement"
	"roster/internal/health"
	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

// Planner makes the leader's placements. The check of a new topology leaves its placement here,
// so that the loop need not compute it again. The zero value is ready to use, by any goroutine.
type Planner struct {
	checked atomic.Pointer[placed]
	// placements counts the calls of place.
	placements atomic.Int64
}

// placed is a placement, with what is needed to find out whether it still holds.
type placed struct {
	// state is the newest state for which the target holds. view is that of the first one.
	state  *fsm.State
	view   placement.View
	target *placement.Target
	err    error
	// wanted is Target.Wanted if the target is steady, and nil otherwise.
	wanted map[string]map[string]string
	// unready has the nodes of a steady target on which a service may become lost as time passes.
	unready map[string]*v1.Node
	// For other targets, timeKey describes the timeDependent nodes when they were placed.
	timeDependent []*v1.Node
	timeKey       string
}

func (p *Planner) place(state *fsm.State, view placement.View) *placed {
	p.placements.Add(1)
	next := &placed{state: state, view: view}
	next.target, next.err = placement.Place(view)
	if next.err == nil && next.target.Steady(view) {
		next.wanted, next.unready = next.target.Wanted(view.Topology), map[string]*v1.Node{}
		for _, n := range view.Nodes {
			next.noteUnready(n)
		}
	} else {
		next.timeDependent = timeDependentNodes(view.Nodes, view.Topology.GetPolicy(), view.Now)
		next.timeKey = timeKey(next.timeDependent, view.Topology.GetPolicy(), view.Now)
	}
	next.view.Nodes = nil
	return next
}

// checkedFor returns the placement from the check of a topology, once. It may be older than the
// state, and its command may never have been written. So the caller must test whether it holds.
func (p *Planner) checkedFor(topology *v1.Topology) *placed {
	if last := p.checked.Load(); last != nil && proto.Equal(last.view.Topology, topology) && p.checked.CompareAndSwap(last, nil) {
		last.view.Topology = topology
		return last
	}
	return nil
}

func (p *placed) steady() bool { return p.unready != nil }

func (p *placed) noteUnready(n *v1.Node) {
	if atRest(n) {
		delete(p.unready, n.GetId())
	} else {
		p.unready[n.GetId()] = n
	}
}

// atRest reports whether all assignments of a node serve.
func atRest(n *v1.Node) bool {
	return !slices.ContainsFunc(n.GetAssignments(), func(a *v1.Assignment) bool {
		return a.GetWanted() != v1.Wanted_WANTED_SERVING || !node.Serving(n, a.GetService())
	})
}

// impact says what a change means for a placement. A greater one includes the lesser ones.
type impact uint8

const (
	// noImpact means that neither the target nor the next wave has changed.
	noImpact impact = iota
	// newWave means that the target holds, and that the next wave may have changed.
	newWave
	// newTarget means that the placement must be computed again.
	newTarget
)

// ofNode returns the impact of a node's new record.
func (p *placed) ofNode(after *v1.Node, now time.Time) impact {
	before := p.state.Node(after.GetId())
	if before == nil || !sameHost(before, after) {
		return newTarget
	}
	same := slices.EqualFunc(before.GetAssignments(), after.GetAssignments(), equal) && slices.EqualFunc(before.GetReports(), after.GetReports(), sameHealth)
	switch grades := ofGrades(before, after); {
	case grades == newTarget, same && atRest(after):
		return grades
	case same:
		return newWave
	case !p.steady(), !p.movedCloser(before, after), placement.Troubled(after, p.view.Topology.GetPolicy(), now):
		return newTarget
	}
	p.noteUnready(after)
	return newWave
}

func equal[M proto.Message](a, b M) bool { return proto.Equal(a, b) }

// sameHost reports whether two records of a node differ at most in assignments and reports.
func sameHost(a, b *v1.Node) bool {
	rest := func(n *v1.Node) *v1.Node {
		c := node.Copy(n)
		c.Assignments, c.Generation, c.Reports, c.ReportedGeneration, c.Index, c.AssignmentIndex = nil, 0, nil, 0, 0, 0
		c.SettingsChanges = 0
		if a.GetClaims() == b.GetClaims() {
			c.Claims = nil // this saves most of the time
		}
		return c
	}
	return proto.Equal(rest(a), rest(b))
}

// sameHealth compares what says whether a service is ready or lost.
func sameHealth(a, b *v1.ServiceReport) bool {
	sameTime := a.GetChangeTime() == b.GetChangeTime() || proto.Equal(a.GetChangeTime(), b.GetChangeTime())
	sameStart := node.StartDuration(a) == node.StartDuration(b)
	return a.GetService() == b.GetService() && health.FlagsOf(a) == health.FlagsOf(b) && sameTime && sameStart
}

// ofGrades returns the impact of the health in a node's new record.
func ofGrades(before, after *v1.Node) impact {
	most := noImpact
	for _, c := range after.GetClaims().GetServices() {
		was, is := health.Of(before, c.GetName()), health.Of(after, c.GetName())
		if was.Outlook != is.Outlook || was.Doubtful != is.Doubtful || was.Sick != is.Sick {
			return newTarget
		}
		if was != is {
			most = newWave
		}
	}
	return most
}

// movedCloser reports whether each assignment of a node is as before, or closer to the target.
func (p *placed) movedCloser(before, after *v1.Node) bool {
	wanted := p.wanted[after.GetId()]
	for _, a := range after.GetAssignments() {
		was, pool := node.Assignment(before, a.GetService()), wanted[a.GetService()]
		switch serves := a.GetWanted() == v1.Wanted_WANTED_SERVING; {
		case was != nil && was.GetWanted() == a.GetWanted() && was.GetPool() == a.GetPool():
		case serves && pool != "" && pool == a.GetPool():
		case !serves && pool == "" && was != nil:
		default:
			return false
		}
	}
	return !slices.ContainsFunc(before.GetAssignments(), func(was *v1.Assignment) bool {
		return wanted[was.GetService()] != "" && node.Assignment(after, was.GetService()) == nil
	})
}

// sameRules reports whether two states have the same records besides nodes that a wave depends on.
func sameRules(a, b *fsm.State) bool {
	return a.Effective() == b.Effective() && a.RolloutOrder() == b.RolloutOrder() && a.SafeMode() == b.SafeMode() && slices.Equal(a.PoolSizes(), b.PoolSizes()) &&
		slices.Equal(a.Approvals(), b.Approvals()) && slices.Equal(a.Freezes(), b.Freezes()) && maps.Equal(a.Floors(), b.Floors()) &&
		slices.EqualFunc(a.SlotsForBakes(), b.SlotsForBakes(), equal)
}

// ofRules returns the impact of a change for which sameRules is false. view is that of state.
func (p *placed) ofRules(state *fsm.State, view placement.View) impact {
	was := p.view
	if was.Topology != view.Topology || !slices.Equal(p.state.Freezes(), state.Freezes()) || !slices.EqualFunc(was.Prefer, view.Prefer, equal) ||
		!slices.EqualFunc(was.Sizes, view.Sizes, sameSize) ||
		!p.steady() && (was.OrderHeld != view.OrderHeld || !maps.Equal(was.Floors, view.Floors) || len(was.Parts)+len(view.Parts) > 0) {
		return newTarget
	}
	return newWave
}

// sameSize compares what placement reads of two records.
func sameSize(a, b *v1.PoolSize) bool {
	return a.GetSize() == b.GetSize() && slices.Equal(a.GetEmptiest(), b.GetEmptiest())
}

// ofTime returns the impact of the time, and how many nodes it looked at.
func (p *placed) ofTime(now time.Time) (impact, int) {
	policy := p.view.Topology.GetPolicy()
	if !p.steady() && timeKey(p.timeDependent, policy, now) != p.timeKey {
		return newTarget, len(p.timeDependent)
	}
	for _, n := range p.unready {
		if placement.Troubled(n, policy, now) {
			return newTarget, len(p.unready)
		}
	}
	return noImpact, len(p.timeDependent) + len(p.unready)
}
