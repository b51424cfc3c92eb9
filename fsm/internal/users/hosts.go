package users

import (
	"cmp"
	"slices"
	"strings"

	"roster/fsm/record"
	"roster/internal/slice"
	"roster/internal/usergroup"
	v1 "roster/proto/roster/v1"
)

// admit adds the hosts whose agents are heard, and confirms those that have booted. It begins a
// recovery if agents may know newer owners than the table does.
func (t *table) admit() {
	outdated := t.GetEpoch() != t.c.Epoch
	for _, n := range slice.Filter(t.nodes, heard) {
		r, h := record.Users(n), t.hostOf(n)
		if h == nil {
			h = &host{UserHost: &v1.UserHost{}}
			t.hosts = append(t.hosts, h)
			outdated = outdated || usergroup.On(r.GetGrouping()) && (!t.on() || len(r.GetOwned()) > 0)
		}
		if h.GetTicket() != r.GetTicket() || h.GetOff() {
			t.await(h)
		}
		outdated = outdated || r.GetEpoch() == t.GetEpoch() && r.GetVersion() > t.GetVersion()
		h.node, h.report = n, r
		h.UserHost = &v1.UserHost{Node: n.GetId(), Instance: n.GetInstance(), Ticket: r.GetTicket(), Address: r.GetAddress(), AwaitedVersion: h.GetAwaitedVersion()}
	}
	if outdated {
		t.beginRecovery()
	}
	for _, h := range t.hosts {
		h.Silent = !heard(h.node)
	}
}

// hostOf returns the host of a node, or nil. A new ticket from the same data folder and address
// means a boot. Any other one is from another machine, and the old one may still run.
func (t *table) hostOf(n *v1.Node) (booted *host) {
	r := record.Users(n)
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
		n := slice.Find(t.c.Nodes, (*v1.Node).GetId, h.GetNode())
		if r := record.Users(n); h.node != nil || r != nil && r.GetTicket() == "" {
			return false
		}
		renamed := len(t.nodes) == 0 && record.Users(n).GetTicket() == h.GetTicket() && n != nil
		return renamed || !t.GetRecovering() && (h.open.Empty() || !t.on() && !h.owned.Empty())
	})
}

func (t *table) beginRecovery() {
	t.Epoch, t.Recovering, t.RecoveryRevision, t.Moving, t.Fence = t.c.Epoch, true, t.c.Revision, nil, nil
	for _, h := range t.hosts {
		h.incoming, h.routed, h.owned, h.open, h.Off = set{}, set{}, set{}, usergroup.All(), false
		t.await(h)
	}
}

// recover takes the owners from the reports. A group that no agent claims may be on any silent host,
// also on one that only the agents know. So the recovery then waits for all hosts.
func (t *table) recover() {
	if !t.GetRecovering() {
		return
	}
	t.addPeers()
	t.Grouping = t.reportedGrouping()
	claimed, done := t.union(t.claims), len(t.unreported()) == 0
	unknown := slices.ContainsFunc(t.c.Nodes, func(n *v1.Node) bool { return n.GetUnconfirmed() && record.Live(n) })
	lags := slices.ContainsFunc(t.unreported(), func(h *host) bool { return !h.GetSilent() })
	if lags || claimed != usergroup.All() && (unknown || t.on() && !done) {
		return
	}
	t.Recovering = false
	for _, h := range t.hosts {
		if h.open = (set{}); t.reported(h) && len(h.report.GetOpen()) > 0 {
			h.open = usergroup.All() // until it reports under this grouping
		}
		if t.await(h); t.on() {
			h.owned = t.claims(h).Without(t.union(owned))
			h.routed = h.owned
		} else if !h.GetOff() {
			h.owned, h.open = usergroup.All(), usergroup.All()
		}
	}
}

// unreported returns the hosts that a recovery knows nothing about.
func (t *table) unreported() []*host {
	return slice.Filter(t.hosts, func(h *host) bool { return !t.reported(h) && !h.GetOff() })
}

// claims returns the groups that a host says it owns.
func (t *table) claims(h *host) set {
	if !t.reported(h) || h.report.GetGrouping() != t.GetGrouping() {
		return set{}
	}
	return usergroup.From(h.report.GetOwned())
}

// reportedGrouping returns the grouping of a host that owns something. Without one, groups stay on.
func (t *table) reportedGrouping() v1.Grouping {
	by := max(t.GetGrouping(), v1.Grouping_GROUPING_OFF)
	for _, h := range slice.Filter(t.hosts, t.reported) {
		if len(h.report.GetOwned()) > 0 {
			return h.report.GetGrouping()
		}
		by = max(by, h.report.GetGrouping())
	}
	return by
}

// addPeers adds the hosts that only agents know.
func (t *table) addPeers() {
	known := map[string]bool{}
	for _, h := range t.hosts {
		known[usergroup.Peer(h.UserHost)] = true
	}
	for _, n := range t.nodes {
		for _, peer := range record.Users(n).GetPeers() {
			if node, instance, _ := strings.Cut(peer, "/"); !known[peer] {
				known[peer] = true
				t.hosts = append(t.hosts, &host{UserHost: &v1.UserHost{Node: node, Instance: instance, Silent: true}, open: usergroup.All()})
			}
		}
	}
}
