package users

import (
	"cmp"
	"slices"

	"roster/fsm/fence"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/internal/users/usergroup"
	v1 "roster/proto/roster/v1"
)

// admit adds the hosts whose agents are heard, and confirms those that have booted. It begins a
// recovery if agents may know newer owners than the table does.
func (t *table) admit() {
	outdated := t.GetEpoch() != t.c.Epoch
	for _, n := range slice.Filter(t.nodes, fence.Heard) {
		r, h := node.Users(n), t.hostOf(n)
		if h == nil && len(t.hosts) >= usergroup.Count {
			continue
		}
		if h != nil && h.node != n && fence.Heard(h.node) {
			continue // two new nodes report one ticket
		}
		if t.speaksForStore(n) && t.knowsLess(r, h == nil) {
			outdated = true
		}
		if h == nil {
			h = &host{UserHost: &v1.UserHost{}}
			t.hosts = append(t.hosts, h)
		} else if h.GetAddress() != "" && h.GetAddress() != r.GetAddress() {
			t.putLast(h)
		}
		if h.GetTicket() != r.GetTicket() || h.GetOff() {
			t.await(h)
		}
		sources := r.GetSources()
		if len(sources) == 0 { // as just after the start of an agent
			sources = h.GetSources()
		}
		h.node, h.report = n, r
		h.UserHost = &v1.UserHost{
			Node: n.GetId(), Instance: n.GetInstance(), Ticket: r.GetTicket(), Address: r.GetAddress(), Guarded: h.server().Guarded(), AwaitedVersion: h.GetAwaitedVersion(),
			Sources: sources,
		}
	}
	if outdated {
		t.beginRecovery()
	}
}

// putLast moves a host with a new address to the end. Of two hosts with one address, the later has the fault.
func (t *table) putLast(h *host) {
	t.hosts = append(slices.DeleteFunc(t.hosts, func(o *host) bool { return o == h }), h)
}

// knowsLess reports whether an agent has had a table that this one does not follow from.
func (t *table) knowsLess(r *v1.UserReport, isNew bool) bool {
	if r.GetEpoch() == t.GetEpoch() && !isNew {
		return r.GetVersion() > t.GetVersion()
	}
	returns := isNew || slice.Find(t.stored.GetHosts(), (*v1.UserHost).GetTicket, r.GetTicket()).GetSilent() || !usergroup.Names(t.stored, r)
	return returns && usergroup.On(r.GetGrouping()) && (!t.on() || isNew && len(r.GetOwned()) > 0)
}

// keepQuiet stores no silence while the groups are off, since each version makes all agents report.
func (t *table) keepQuiet() {
	if t.on() || t.GetRecovering() || len(t.GetMoving()) > 0 {
		return
	}
	for _, h := range t.hosts {
		h.Silent = h.GetSilent() && slice.Find(t.stored.GetHosts(), (*v1.UserHost).GetTicket, h.GetTicket()).GetSilent()
	}
}

// hostOf returns the host of a node, or nil. A new ticket from the same data folder and address
// means a boot. Any other one is from another machine, and the old one may still run.
func (t *table) hostOf(n *v1.Node) (booted *host) {
	r := node.Users(n)
	for _, h := range t.hosts {
		if h.GetTicket() == r.GetTicket() {
			return h
		}
		if h.GetNode() == n.GetId() && h.GetInstance() == n.GetInstance() && cmp.Or(h.GetAddress(), r.GetAddress()) == r.GetAddress() {
			booted = h
		}
	}
	return booted
}

// forget drops the hosts that were removed or replaced, and have nothing open that counts. A host
// whose store has a new name has taken its groups to the other table.
func (t *table) forget() {
	t.hosts = slices.DeleteFunc(t.hosts, func(h *host) bool {
		if h.node != nil {
			return false
		}
		n := slice.Find(t.c.Nodes, (*v1.Node).GetId, h.GetNode())
		if r := node.Users(n); r != nil && r.GetTicket() == "" {
			return false
		}
		renamed := len(t.nodes) == 0 && node.Users(n).GetTicket() == h.GetTicket() && n != nil
		return renamed || !t.GetRecovering() && (h.open.Empty() || !t.on() && !h.owned.Empty() && !h.GetGuarded())
	})
}
