package users

import (
	"slices"
	"time"

	"roster/internal/slice"
	"roster/internal/users/usergroup"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// This file decides which names are in the test group. That group is handed over like any other. Hosts
// learn of a new list of names at different times, so two rules keep a name from being open on two of them:
//
//   - A name enters only while one host owns its home and the test group, and no other has either open.
//   - A name leaves only while no host has the test group open.

// Tests is what the verifiers of one store need.
type Tests struct {
	// Accounts are the names that should be in the test group.
	Accounts usergroup.Tests
	// MayMove is true in the pause after a round that has finished the test of the present owner.
	MayMove bool
	// Tested has the time of the last round at each owner. Failing has the owners at which that round failed.
	Tested  map[string]time.Time
	Failing map[string]bool
}

// separatingAgent is the first capability of an agent that knows the test group.
const separatingAgent = 6

// testGroup is the set that has only the test group.
var testGroup = set{}.With(usergroup.Test)

func (t *table) tests() usergroup.Tests { return usergroup.TestsIn(t.UserTable) }

// hasOldAgent reports whether the agent of a host would open a test account as a user of its home.
func (h *host) hasOldAgent() bool {
	return h.node != nil && h.node.GetAgentCapability() < separatingAgent
}

// hasOldConfig reports whether the Dovecot of a host would refuse all users of a test account's home.
func (h *host) hasOldConfig() bool {
	return h.report.GetGuard().GetProven() && !h.report.GetGuard().GetSeparatesTests()
}

func (h *host) cannotSeparate() bool { return h.hasOldAgent() || h.hasOldConfig() }

func (t *table) heard() []*host {
	return slice.Filter(t.hosts, func(h *host) bool { return !h.GetSilent() })
}

// wantedTests returns the names that should be in the test group. There are none while a host cannot separate them.
func (t *table) wantedTests() usergroup.Tests {
	if slices.ContainsFunc(t.heard(), (*host).cannotSeparate) {
		return ""
	}
	return t.c.Tests[t.GetStore()].Accounts
}

// testsClose reports whether the test group must close, so that a name can leave it.
func (t *table) testsClose() bool {
	wanted := t.wantedTests()
	return slices.ContainsFunc(t.tests().Hashes(), func(hash string) bool { return !wanted.Has(hash) })
}

// barred returns the groups that a host must not get.
func (t *table) barred(h *host) (groups set) {
	if t.testsClose() || h.cannotSeparate() {
		groups = testGroup
	}
	if h.cannotSeparate() {
		groups = groups.Or(t.tests().Homes())
	}
	return groups
}

// withhold takes the barred groups from each host. A host that only has an old config keeps the homes that
// it owns, since it opens no test account.
func (t *table) withhold() {
	if t.tests() == "" {
		return
	}
	for _, h := range t.hosts {
		barred := t.barred(h)
		h.incoming = h.incoming.Without(barred)
		switch {
		case h.hasOldAgent(): // it may have come back since its last report
			h.open = t.tests().Convert(h.open, "")
		case t.holds(h) != nil:
			barred = barred.Without(h.owned)
		default:
			barred = barred.Without(h.owned.OfUsers())
		}
		t.takeFrom(h, barred)
	}
}

// separate lets names enter and leave the test group.
func (t *table) separate() {
	isAsked := t.on() && t.c.Tests[t.GetStore()].Accounts != ""
	if t.GetTests() == nil && isAsked {
		t.Tests = &v1.TestGroup{}
	}
	if t.GetTests() == nil {
		return
	}
	wanted := t.wantedTests()
	if !t.union(open).Has(usergroup.Test) {
		t.Tests.Accounts = slice.Filter(t.tests().Hashes(), wanted.Has)
	}
	for _, hash := range t.lackingTests() {
		if h := t.homeOf(hash); h != nil && (t.tests() == "" || t.ownsAlone(h, usergroup.Test)) {
			t.Tests.Accounts = usergroup.TestsOf(append(t.tests().Hashes(), hash)).Hashes()
			h.routed, h.owned, h.open = h.routed.Or(testGroup), h.owned.Or(testGroup), h.open.Or(testGroup)
			t.await(h)
		}
	}
	if t.tests() == "" {
		t.Tests = nil
		if isAsked {
			t.Tests = &v1.TestGroup{}
		}
	}
}

// lackingTests returns the names that must still enter the test group.
func (t *table) lackingTests() []string {
	if !t.on() || t.testsClose() {
		return nil
	}
	return slices.DeleteFunc(t.wantedTests().Hashes(), t.tests().Has)
}

// homeOf returns the host at which a name can enter the test group, or nil.
func (t *table) homeOf(hash string) *host {
	for _, h := range t.hosts {
		if t.ownsAlone(h, usergroup.Home(hash)) && t.able(h) && t.holds(h) == nil {
			return h
		}
	}
	return nil
}

// ownsAlone reports whether a host serves a group that does not move, and that no other host has open.
func (t *table) ownsAlone(h *host, group int) bool {
	return t.serves(h).Has(group) && !t.openBesides(h).Or(t.union(incoming)).Has(group)
}

// untestedOwners says why a verifier cannot visit the owners, or returns nil.
func (t *table) untestedOwners() []*v1.Reason {
	because := func(cause string, nodes ...string) []*v1.Reason {
		return []*v1.Reason{reasons.New(reasons.OwnersUntested, "store", t.GetStore(), "cause", cause, "nodes", reasons.List(nodes))}
	}
	oldAgents, oldConfigs := slice.Filter(t.heard(), (*host).hasOldAgent), slice.Filter(t.heard(), (*host).hasOldConfig)
	switch {
	case t.GetTests() == nil || t.GetRecovering():
	case len(oldAgents) > 0:
		return because("agent", slice.Map(oldAgents, (*host).GetNode)...)
	case len(oldConfigs) > 0:
		return because("config", slice.Map(oldConfigs, (*host).GetNode)...)
	case t.GetTests().GetBusyNode() != "":
		return because("busy", t.GetTests().GetBusyNode())
	}
	return nil
}
