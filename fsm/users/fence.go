package users

import (
	"cmp"
	"slices"
	"time"

	"roster/fsm/fence"
	"roster/fsm/schema"
	"roster/internal/health"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/internal/users/usergroup"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

const (
	// resultWithin is how long the leader waits for the result of a fence after the command's time limit.
	resultWithin = 15 * time.Second
	// A failed fence is tried again after fenceRetry for each failure, and at least every minute.
	fenceRetry = 5 * time.Second
)

// Fencing has what only the leader knows about fences.
type Fencing struct {
	// Age is how long ago a fence was last ordered or ended, or the leadership began.
	Age time.Duration
	// NeededForQuorum returns why the members need the host of a node, or nil.
	NeededForQuorum func(*v1.Node) *v1.Reason
}

// endFence takes the result of the fence, or cancels one that is no longer allowed.
func (t *table) endFence(f Fencing) {
	order := t.GetFence()
	if order == nil {
		return
	}
	// After a boot the host has another ticket, and the result says nothing about that.
	h := slice.Find(t.hosts, (*host).GetTicket, order.GetTicket())
	r := node.Users(slice.Find(t.nodes, (*v1.Node).GetId, order.GetRunner()))
	ended := r.GetEpoch() == t.GetEpoch() && r.GetFenceId() == order.GetId()
	if !ended && f.Age < usergroup.FenceLimit(r)+resultWithin {
		order.Cancelled = order.GetCancelled() || h == nil || !t.lost(h) || t.forbidsFence(h, f) != nil
		return
	}
	switch t.Fence = nil; {
	case h == nil:
	case ended && r.GetFenceError() == "":
		h.powerOff()
	case order.GetCancelled():
	case ended:
		h.FenceFailures, h.FenceError = h.GetFenceFailures()+1, r.GetFenceError()
	default:
		h.FenceFailures, h.FenceError = h.GetFenceFailures()+1, "the agent of "+order.GetRunner()+" has reported no result"
	}
}

func (h *host) powerOff() {
	fence.PowerOff(h.UserHost)
	h.incoming, h.routed, h.owned, h.open = set{}, set{}, set{}, set{}
}

// beginFence orders the fence of one lost host, and notes why others get none. Each failure passes
// the order to the next agent. Those whose test has passed come first.
func (t *table) beginFence(f Fencing) {
	busy := slices.ContainsFunc(t.c.Tables, func(other *v1.UserTable) bool { return other.GetFence() != nil })
	byFailures := func(a, b *host) int { return cmp.Compare(a.GetFenceFailures(), b.GetFenceFailures()) }
	for _, h := range slices.SortedStableFunc(slices.Values(t.hosts), byFailures) {
		if h.NotFenced = nil; !t.lost(h) {
			continue
		}
		if _, tested := t.answers(h); tested {
			h.WasLost = true
		}
		by := slice.Filter(t.fencers(), func(o *host) bool { return t.mayRun(o, h) })
		slices.SortStableFunc(by, func(a, b *host) int {
			return cmp.Compare(fenceTest(a.node, h.GetNode()), fenceTest(b.node, h.GetNode()))
		})
		failures := int(h.GetFenceFailures())
		if h.NotFenced = t.forbidsFence(h, f); h.GetNotFenced() == nil && !busy && len(by) > 0 && f.Age >= min(time.Duration(failures)*fenceRetry, time.Minute) {
			t.Fence, busy = &v1.Fence{Id: t.next, Node: h.GetNode(), Ticket: h.GetTicket(), Runner: by[failures%len(by)].GetNode()}, true
		}
	}
}

// mayRun reports whether an agent may get the order to fence a host. A frozen agent may still run its order, so
// no other one gets it for a long time. So the agent must first answer a table in which that fence is due.
func (t *table) mayRun(runner, lost *host) bool {
	stored := slice.Find(t.stored.GetHosts(), (*v1.UserHost).GetTicket, lost.GetTicket())
	wasDue := stored.GetWasLost() && stored.GetNotFenced() == nil && t.stored.GetFence() == nil
	_, tested := runner.report.GetAnswers()[lost.GetTicket()]
	return tested && wasDue && runner.report.GetVersion() == t.stored.GetVersion()
}

// fencers returns the hosts whose agents may run a fence.
func (t *table) fencers() []*host {
	return slice.Filter(t.hosts, func(h *host) bool { return !h.GetSilent() && health.CanFence(h.node) })
}

// lost reports whether a host keeps groups from other hosts, and neither members nor peers reach it.
func (t *table) lost(h *host) bool {
	if node.Live(h.node) || h.open.Empty() || !t.on() && !h.owned.Empty() {
		return false
	}
	answers, _ := t.answers(h)
	return !answers
}

func (t *table) answers(h *host) (answers, tested bool) { return fence.Answers(h.UserHost, t.nodes) }

// forbidsFence returns why only an operator may give the groups of a lost host away, or nil.
func (t *table) forbidsFence(h *host, f Fencing) *v1.Reason {
	switch {
	case h.node == nil || t.GetRecovering(): // its name may belong to another machine by now
		return reasons.New(reasons.NoFence, "cause", "unknown_host")
	case len(t.fencers()) == 0 && t.GetFence() == nil:
		return reasons.New(reasons.NoFence, "cause", "no_command")
	case t.c.Topology.GetPolicy().GetRepair() > v1.Automation_AUTOMATION_AUTO:
		return reasons.New(reasons.NoFence, "cause", "policy")
	case node.Observes(h.node):
		return reasons.New(reasons.NodeObserves, "node", h.GetNode())
	case h.node.GetHostFreeze() != "":
		return reasons.New(reasons.NodeFrozenByHost, "node", h.GetNode())
	}
	if why := fence.Bar(schema.Number(t.c.Schema), t.c.SafeMode, t.c.Freezes, h.node, t.c.Now); why != nil {
		return why
	}
	return f.NeededForQuorum(h.node)
}
