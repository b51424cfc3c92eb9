package users

import (
	"cmp"
	"slices"
	"time"

	"roster/fsm/fence"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/internal/users/usergroup"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// loginsWait is how long a planned move may take before its users count as offline.
const loginsWait = 30 * time.Second

// outage has groups whose users cannot log in, for one cause.
type outage struct {
	groups set
	why    *v1.Reason
}

func (t *table) outages() (all []outage) {
	left := usergroup.All().Without(t.union(t.works))
	add := func(groups set, why *v1.Reason) {
		if groups = groups.And(left); !groups.Empty() {
			all, left = append(all, outage{groups, why}), left.Without(groups)
		}
	}
	if !t.on() && len(t.GetMoving()) == 0 {
		return nil
	}
	if t.GetRecovering() {
		if slices.ContainsFunc(t.hosts, func(h *host) bool { return t.lost(h) || h.GetOff() || t.awaitsOwners(h) }) {
			add(left, t.recovery())
		}
		return all
	}
	for _, h := range t.hosts {
		add(t.failure(h))
	}
	if m := t.plan(); len(m.to) == 0 && t.on() {
		add(left, reasons.New(reasons.NoNodeForUsers))
	}
	if t.sinceMove() < loginsWait {
		left = left.Without(usergroup.From(t.GetMoving()))
	}
	for _, h := range t.hosts {
		closing := h.open.Without(h.owned)
		stuck := h.fails() || !closing.And(usergroup.From(t.GetMoving())).Empty()
		add(closing, reasons.New(reasons.UsersStillOpen, "node", h.GetNode(), "stuck", reasons.Flag(stuck && !t.hasJustFailed(h))))
	}
	add(left, reasons.New(reasons.UsersArrive))
	return all
}

// closingTakes is how long the agent of a failing Dovecot may need to give its users up.
const closingTakes = time.Minute

// hasJustFailed reports whether a failing host was still ready a short time ago. Its agent is closing the
// mailboxes then, so nobody should power it off.
func (t *table) hasJustFailed(h *host) bool {
	return h.fails() && slices.ContainsFunc(h.assignments(), func(a *v1.Assignment) bool {
		return t.c.Now.Sub(a.GetUnreadyTime().AsTime()) < closingTakes
	})
}

// awaitsOwners reports whether a host has booted, and a recovery that may last keeps its groups from it.
func (t *table) awaitsOwners(h *host) bool {
	return t.reported(h) && t.claims(h).Empty() && len(h.assignments()) > 0 && h.fails()
}

// failure returns the groups that may be offline because of a host, and why.
func (t *table) failure(h *host) (set, *v1.Reason) {
	switch {
	case !t.on() && !h.owned.Empty(): // it keeps no group from the others
	case h.GetSilent() && node.Live(h.node) && !t.works(h).Empty(): // its agent may only restart, and the logins of a move wait
	case h.GetSilent():
		return h.open, t.silence(h)
	case h.fails():
		return h.owned, reasons.With(reasons.New(reasons.UserHostFails, "node", h.GetNode()), t.holds(h))
	case t.cutOff(h):
		return h.owned, t.brokenLinks(h)[0]
	}
	return set{}, nil
}

// works returns the groups whose users can log in at a host.
func (t *table) works(h *host) set {
	works := !h.fails() && !t.cutOff(h)
	if h.GetSilent() {
		answers, tested := t.answers(h)
		works = !h.GetWasLost() && (answers || !tested && node.Live(h.node))
	}
	if !works {
		return set{}
	}
	return t.serves(h)
}

// silence says what happens to a silent host that has groups open.
func (t *table) silence(h *host) *v1.Reason {
	if answers, _ := t.answers(h); answers || t.givenUp(h) {
		return t.unheard(h)
	}
	why := h.GetNotFenced()
	if why == nil && h.GetFenceError() != "" {
		why = reasons.With(reasons.New(reasons.FenceFailed), reasons.Quote(h.GetFenceError()))
	}
	by := ""
	if t.GetFence().GetTicket() == h.GetTicket() {
		by = t.GetFence().GetRunner()
	}
	return reasons.With(reasons.New(reasons.UserHostLost, "node", h.GetNode(), "by", by), why)
}

// unheard says that a silent host keeps its groups.
func (t *table) unheard(h *host) *v1.Reason {
	if t.givenUp(h) {
		return reasons.New(reasons.OldUserHost, "node", h.GetNode())
	}
	return reasons.New(reasons.UserHostSilent, "nodes", h.GetNode())
}

// givenUp reports whether the node of a host has another machine by now, or waits for one.
func (t *table) givenUp(h *host) bool {
	n := slice.Find(t.c.Nodes, (*v1.Node).GetId, h.GetNode())
	if h.node != nil || n == nil || h.GetOff() {
		return false
	}
	r := node.Users(n)
	return n.GetInstance() != h.GetInstance() || r != nil && (r.GetTicket() == "" || cmp.Or(h.GetAddress(), r.GetAddress()) != r.GetAddress())
}

func (t *table) recovery() *v1.Reason {
	for _, h := range t.unreported() {
		if t.givenUp(h) && fence.Heard(slice.Find(t.c.Nodes, (*v1.Node).GetId, h.GetNode())) { // otherwise the node's record may be the older one
			return t.unheard(h)
		}
	}
	silent := slice.Filter(t.unreported(), func(h *host) bool { return h.GetSilent() || h.report.GetError() != "" })
	return reasons.New(reasons.OwnersUnknown, "store", t.GetStore(), "nodes", reasons.List(slice.Map(silent, (*host).GetNode)))
}
