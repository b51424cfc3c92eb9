package users

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"roster/fsm/record"
	"roster/internal/slice"
	"roster/internal/usergroup"
	"roster/proto/enum"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// loginsWait is how long a planned move may take before its users count as offline.
const loginsWait = 30 * time.Second

// Findings is what status says about the users of all stores.
type Findings struct {
	// Offline counts the groups whose users cannot log in, and Outages says why.
	Offline int
	Outages []*v1.Reason
	// Faults need an operator. Moves are under way or wait. Notes are neither.
	Faults, Moves, Notes []*v1.Reason
}

// Findings returns the findings.
func (c Cluster) Findings() (f Findings) {
	for _, t := range c.inUse() {
		for _, o := range t.outages() {
			f.Offline += o.groups.Len()
			f.Outages = append(f.Outages, reasons.With(t.share(reasons.UsersOffline, o.groups), o.why))
		}
		f.Faults = append(f.Faults, t.faults()...)
		if why := t.progress(); why != nil {
			f.Moves = append(f.Moves, why)
		}
		if t.on() && t.wanted() != t.asked() {
			f.Notes = append(f.Notes, t.staysOn())
		}
	}
	return f
}

// inUse returns the tables of the topology's stores, unless their groups are off and stay so.
func (c Cluster) inUse() []*table {
	all := slice.Map(c.Tables, func(t *v1.UserTable) *table { return c.table(t.GetStore()) })
	return slice.Filter(all, func(t *table) bool {
		return len(t.pools()) > 0 && (t.on() || len(t.GetMoving()) > 0 || usergroup.On(t.wanted()))
	})
}

func (t *table) share(code string, groups set) *v1.Reason {
	return reasons.New(code, "store", t.GetStore(), "percent", reasons.Number(usergroup.Percent(groups.Len())))
}

func (t *table) staysOn() *v1.Reason {
	return reasons.New(reasons.UsersStayOn, "store", t.GetStore(), "grouping", strings.ReplaceAll(enum.Word(t.GetGrouping()), "_", "-"))
}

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
		if slices.ContainsFunc(t.hosts, t.lost) {
			add(left, t.recovery())
		}
		return all
	}
	for _, h := range t.hosts {
		if h.GetSilent() {
			add(h.open, t.silence(h))
		} else if h.fails() {
			add(h.owned, reasons.With(reasons.New(reasons.UserHostFails, "node", h.GetNode()), t.holds(h)))
		}
	}
	if m := t.plan(); len(m.to) == 0 && t.on() {
		add(left, reasons.New(reasons.NoNodeForUsers))
	}
	if t.sinceMove() < loginsWait {
		left = left.Without(usergroup.From(t.GetMoving()))
	}
	for _, h := range t.hosts {
		add(h.open.Without(h.owned), reasons.New(reasons.UsersStillOpen, "node", h.GetNode()))
	}
	add(left, reasons.New(reasons.UsersArrive))
	return all
}

// works returns the groups whose users can log in at a host.
func (t *table) works(h *host) set {
	if answers, tested := t.answers(h); h.GetSilent() && !answers && (tested || !record.Live(h.node)) || !h.GetSilent() && h.fails() {
		return set{}
	}
	return t.serves(h)
}

// silence says what happens to a silent host that has groups open.
func (t *table) silence(h *host) *v1.Reason {
	if answers, _ := t.answers(h); answers {
		return reasons.New(reasons.UserHostSilent, "nodes", h.GetNode())
	}
	why := h.GetNotFenced()
	if why == nil && h.GetFenceError() != "" {
		why = reasons.With(reasons.New(reasons.FenceFailed), reasons.Quote(h.GetFenceError()))
	}
	by := ""
	if t.GetFence().GetTicket() == h.GetTicket() {
		by = t.GetFence().GetBy()
	}
	return reasons.With(reasons.New(reasons.UserHostLost, "node", h.GetNode(), "by", by), why)
}

func (t *table) recovery() *v1.Reason {
	silent := slice.Filter(t.unreported(), (*host).GetSilent)
	return reasons.New(reasons.OwnersUnknown, "store", t.GetStore(), "nodes", reasons.List(slice.Map(silent, (*host).GetNode)))
}

// faults names the hosts that cannot get groups, and those that keep groups without an agent.
func (t *table) faults() (all []*v1.Reason) {
	for _, h := range t.hosts {
		fault := t.fault(h, max(t.GetGrouping(), t.wanted()))
		switch {
		case !h.GetSilent() && fault != nil:
			all = append(all, fault)
		case h.GetSilent() && !record.Live(h.node) && !t.works(h).Empty():
			all = append(all, reasons.New(reasons.UserHostSilent, "nodes", h.GetNode()))
		}
	}
	return reasons.Merged(all)
}

// progress says how many users still move, or returns nil.
func (t *table) progress() *v1.Reason {
	if t.GetRecovering() {
		return t.recovery()
	}
	if t.wanted() != t.GetGrouping() || !t.on() {
		open := slice.Filter(t.hosts, func(h *host) bool { return !h.open.Empty() })
		return reasons.With(t.share(reasons.UsersMove, usergroup.All()), cmp.Or(slice.Map(open, t.holds)...))
	}
	m := t.plan()
	left := m.leaving.Or(usergroup.From(t.GetMoving())).Or(usergroup.Union(m.gains))
	if left.Empty() {
		return nil
	}
	return reasons.With(t.share(reasons.UsersMove, left), m.held)
}

// Places returns where a user is served, in each store with groups.
func (c Cluster) Places(user string) (all []*v1.UserPlace) {
	for _, t := range slice.Filter(c.inUse(), (*table).on) {
		group := usergroup.Of(t.GetGrouping(), user)
		p := &v1.UserPlace{Store: t.GetStore(), Grouping: t.GetGrouping(), Group: fmt.Sprintf("%02x", group)}
		for _, h := range t.hosts {
			if h.owned.Or(t.serves(h)).Has(group) {
				p.Node = h.GetNode()
			} else if h.incoming.Or(h.routed).Has(group) {
				p.NextNode = h.GetNode()
			}
		}
		for _, o := range t.outages() {
			if o.groups.Has(group) {
				p.Offline = o.why
			}
		}
		all = append(all, p)
	}
	return all
}
