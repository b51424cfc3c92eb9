package users

import (
	"cmp"
	"slices"
	"strings"

	"roster/internal/node"
	"roster/internal/slice"
	"roster/internal/users/usergroup"
	v1 "roster/proto/roster/v1"
)

func (t *table) beginRecovery() {
	t.Epoch, t.Recovering, t.RecoveryRevision, t.Moving, t.Fence = t.c.Epoch, true, t.c.Revision, nil, nil
	t.Tests, t.Moves = nil, nil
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
	t.Tests = t.reportedTests()
	reportIsDue := slices.ContainsFunc(t.unreported(), func(h *host) bool { return !h.GetSilent() && h.report.GetError() == "" })
	isInformed := slices.ContainsFunc(t.hosts, t.informsRecovery)
	if isInformed && !reportIsDue && !t.mayMissAnOwner() {
		t.endRecovery()
	}
}

// mayMissAnOwner reports whether a group that no agent claims may be open on a host without a report.
func (t *table) mayMissAnOwner() bool {
	if t.union(t.claims) == t.tests().All() {
		return false
	}
	hasUnconfirmedNode := slices.ContainsFunc(t.c.Nodes, func(n *v1.Node) bool { return n.GetUnconfirmed() && node.Live(n) })
	lacksReport := t.on() && len(t.unreported()) > 0
	return hasUnconfirmedNode || lacksReport
}

func (t *table) endRecovery() {
	t.Recovering = false
	for _, h := range t.hosts {
		if h.open = (set{}); t.reported(h) {
			h.open = t.reportedOpen(h)
		}
		if !h.open.Empty() && h.report.GetGrouping() != t.GetGrouping() {
			h.open = t.tests().All()
		}
		if t.on() {
			h.owned = t.claims(h).Without(t.union(owned))
			h.routed = h.owned
		} else if !h.GetOff() {
			h.owned, h.open = usergroup.All(), usergroup.All()
		}
		t.await(h) // from here on, its report no longer counts
	}
	if t.on() { // a restore may have interrupted their move, and their logins must go on waiting
		t.Moving = usergroup.All().Without(t.union(owned)).Bytes()
	}
}

// unreported returns the hosts that a recovery knows nothing about.
func (t *table) unreported() []*host {
	return slice.Filter(t.hosts, func(h *host) bool { return !t.reported(h) && !h.GetOff() })
}

// informsRecovery reports whether a recovery takes owners and the grouping from the report of a host.
func (t *table) informsRecovery(h *host) bool { return t.reported(h) && t.speaksForStore(h.node) }

// claims returns the groups that a host says it owns.
func (t *table) claims(h *host) set {
	if !t.informsRecovery(h) || h.report.GetGrouping() != t.GetGrouping() {
		return set{}
	}
	claimed := usergroup.From(h.report.GetOwned())
	if usergroup.TestsOf(h.report.GetTestAccounts()) != t.tests() {
		return claimed.OfUsers()
	}
	return claimed.And(t.tests().All())
}

// reportedTests returns a test group with each name that any host has in it. A further name only takes a user from
// the hosts that own its home. So the claims to the homes hold, but that to the test group needs all names.
func (t *table) reportedTests() *v1.TestGroup {
	if !t.hasSixthSchema() {
		return nil
	}
	var hashes []string
	for _, h := range slice.Filter(t.hosts, t.reported) {
		if t.on() && h.report.GetGrouping() == t.GetGrouping() {
			hashes = append(hashes, h.report.GetTestAccounts()...)
		}
	}
	return &v1.TestGroup{Accounts: usergroup.TestsOf(hashes).Hashes()}
}

// reportedGrouping returns the safest grouping among the hosts that own something. Without one, groups stay on.
func (t *table) reportedGrouping() v1.Grouping {
	by, ofOwners := max(t.GetGrouping(), v1.Grouping_GROUPING_OFF), v1.Grouping_GROUPING_UNSPECIFIED
	for _, h := range slice.Filter(t.hosts, t.informsRecovery) {
		if len(h.report.GetOwned()) > 0 {
			ofOwners = max(ofOwners, h.report.GetGrouping())
		}
		by = max(by, h.report.GetGrouping())
	}
	return cmp.Or(ofOwners, by)
}

// addPeers adds the hosts that only agents know.
func (t *table) addPeers() {
	known := map[string]bool{}
	for _, h := range t.hosts {
		known[usergroup.Peer(h.UserHost)] = true
	}
	for _, n := range t.nodes {
		for _, peer := range node.Users(n).GetPeers() {
			if node, instance, _ := strings.Cut(peer, "/"); !known[peer] {
				known[peer] = true
				t.hosts = append(t.hosts, &host{UserHost: &v1.UserHost{Node: node, Instance: instance, Silent: true}, open: usergroup.All()})
			}
		}
	}
}
