package users

import (
	"cmp"
	"slices"
	"time"

	"roster/fsm/freeze"
	"roster/fsm/record"
	"roster/internal/slice"
	"roster/internal/usergroup"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

const (
	// fenceGivenUp is how long the leader waits for the result of a fence. The command has ended by then.
	fenceGivenUp = usergroup.FenceWithin + 15*time.Second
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
	fence := t.GetFence()
	if fence == nil {
		return
	}
	// After a boot the host has another ticket, and the result says nothing about that.
	h := slice.Find(t.hosts, (*host).GetTicket, fence.GetTicket())
	r := record.Users(slice.Find(t.nodes, (*v1.Node).GetId, fence.GetBy()))
	ended := r.GetEpoch() == t.GetEpoch() && r.GetFenceId() == fence.GetId()
	if !ended && f.Age < fenceGivenUp {
		fence.Cancelled = fence.GetCancelled() || h == nil || !t.lost(h) || t.forbidsFence(h, f) != nil
		return
	}
	switch t.Fence = nil; {
	case h == nil:
	case ended && r.GetFenceError() == "":
		h.powerOff()
	case fence.GetCancelled():
	case ended:
		h.FenceFailures, h.FenceError = h.GetFenceFailures()+1, r.GetFenceError()
	default:
		h.FenceFailures, h.FenceError = h.GetFenceFailures()+1, "the agent of "+fence.GetBy()+" has reported no result"
	}
}

func (h *host) powerOff() {
	h.Off, h.Silent, h.NotFenced, h.incoming, h.routed, h.owned, h.open = true, true, nil, set{}, set{}, set{}, set{}
}

// beginFence orders the fence of one lost host, and notes why others get none. Each failure passes
// the order to the next agent.
func (t *table) beginFence(f Fencing) {
	busy := slices.ContainsFunc(t.c.Tables, func(other *v1.UserTable) bool { return other.GetFence() != nil })
	byFailures := func(a, b *host) int { return cmp.Compare(a.GetFenceFailures(), b.GetFenceFailures()) }
	for _, h := range slices.SortedStableFunc(slices.Values(t.hosts), byFailures) {
		if h.NotFenced = nil; !t.lost(h) {
			continue
		}
		by := slice.Filter(t.fencers(), func(o *host) bool { _, tested := o.report.GetAnswers()[h.GetTicket()]; return tested })
		failures := int(h.GetFenceFailures())
		if h.NotFenced = t.forbidsFence(h, f); h.GetNotFenced() == nil && !busy && len(by) > 0 && f.Age >= min(time.Duration(failures)*fenceRetry, time.Minute) {
			t.Fence, busy = &v1.Fence{Id: t.next, Node: h.GetNode(), Ticket: h.GetTicket(), By: by[failures%len(by)].GetNode()}, true
		}
	}
}

// fencers returns the hosts whose agents may run a fence.
func (t *table) fencers() []*host {
	return slice.Filter(t.hosts, func(h *host) bool { return !h.GetSilent() && record.CanFence(h.node) })
}

// lost reports whether a host keeps groups from other hosts, and neither members nor peers reach it.
func (t *table) lost(h *host) bool {
	answers, _ := t.answers(h)
	return !record.Live(h.node) && !h.open.Empty() && (t.on() || h.owned.Empty()) && !answers
}

// answers reports whether the Dovecot of a silent host greets some other host, and whether any has tested that.
func (t *table) answers(h *host) (answers, tested bool) {
	for _, other := range t.hosts {
		if !other.GetSilent() && other.GetAddress() == h.GetAddress() {
			return false, true // a new machine answers there
		}
		if does, has := other.report.GetAnswers()[h.GetTicket()]; has && !other.GetSilent() {
			answers, tested = answers || does, true
		}
	}
	return answers, tested
}

// forbidsFence returns why only an operator may give the groups of a lost host away, or nil.
func (t *table) forbidsFence(h *host, f Fencing) *v1.Reason {
	switch {
	case h.node == nil || t.GetRecovering(): // its name may belong to another machine by now
		return reasons.New(reasons.NoFence, "cause", "unknown_host")
	case len(t.fencers()) == 0 && t.GetFence() == nil:
		return reasons.New(reasons.NoFence, "cause", "no_command")
	case t.c.Topology.GetPolicy().GetRepair() > v1.Automation_AUTOMATION_AUTO:
		return reasons.New(reasons.NoFence, "cause", "policy")
	case h.node.GetHostFreeze() != "":
		return reasons.New(reasons.NodeFrozenByHost, "node", h.GetNode())
	case t.restraint(h.node) != nil:
		return t.restraint(h.node)
	}
	return f.NeededForQuorum(h.node)
}

func (t *table) restraint(n *v1.Node) *v1.Reason {
	return Restraint(t.c.SafeMode, t.c.Freezes, n, t.c.Now)
}

// Restraint returns the safe mode, or a freeze that covers the Dovecot of a node, or nil.
func Restraint(mode *v1.SafeMode, freezes []*v1.Freeze, n *v1.Node, now time.Time) *v1.Reason {
	if mode != nil {
		return reasons.New(reasons.SafeModeHolds)
	}
	for _, f := range freezes {
		if freeze.InForce(f, now) && slices.ContainsFunc(freeze.Services(f, n), func(s string) bool { return record.HasUsers(n, s) }) {
			return freeze.Reason(f)
		}
	}
	return nil
}

// Fenced returns the tables that change if an operator states that the host of a node is off. It
// refuses a statement that is known to be wrong. Apply calls it, so a change needs a schema.
func (c Cluster) Fenced(node string) (changed []*v1.UserTable, refusal *v1.Reason) {
	refusal = reasons.New(reasons.HostNotOff, "node", node, "cause", "unknown_host")
	for _, stored := range c.Tables {
		t := c.table(stored.GetStore())
		for _, h := range t.named(node) {
			switch answers, _ := t.answers(h); {
			case h.GetOff():
				refusal = nil
			case heard(h.node):
				refusal = reasons.New(reasons.HostNotOff, "node", node, "cause", "heard")
			case answers:
				return nil, reasons.New(reasons.HostNotOff, "node", node, "cause", "answers")
			default:
				h.powerOff()
				t.Version = t.next
			}
		}
		if t.GetVersion() != stored.GetVersion() {
			changed = append(changed, t.message())
		}
	}
	if len(changed) > 0 {
		return changed, nil
	}
	return nil, refusal
}

// named returns the hosts that an operator means by a node. If a new machine has its id, that is the old one.
func (t *table) named(node string) []*host {
	all := slice.Filter(t.hosts, func(h *host) bool { return h.GetNode() == node })
	if old := slice.Filter(all, func(h *host) bool { return h.node == nil && !h.GetOff() }); len(old) > 0 {
		return old
	}
	return all
}
