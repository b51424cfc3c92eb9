package fsm

import (
	"cmp"
	"slices"

	"google.golang.org/protobuf/proto"

	"roster/fsm/fence"
	"roster/fsm/schema"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/internal/users/usergroup"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// UserTables returns the owners of the users of each store, sorted by store. Callers must not change them.
func (s *State) UserTables() []*v1.UserTable { return s.userTables }

// UserTable returns the table of a store, or nil.
func (s *State) UserTable(store string) *v1.UserTable { return s.userTable(store) }

func (c *core) userTable(store string) *v1.UserTable {
	return slice.Find(c.userTables, (*v1.UserTable).GetStore, store)
}

// putUserTable stores the leader's next table. The reports that it relies on stay true while the table
// is unchanged. A fence also relies on freezes and safe mode, so those are checked again.
func (d *draft) putUserTable(c *storev1.PutUserTable) *storev1.Result {
	after, before := c.GetTable(), d.userTable(c.GetTable().GetStore())
	if err := checkIdentifier("store", after.GetStore()); err != nil {
		return invalid(err)
	}
	fences := after.GetFence() != nil && before.GetFence() == nil
	if before.GetVersion() != c.GetExpectedVersion() || after.GetEpoch() != d.cluster.GetEpoch() ||
		fences && fence.Bar(d.rules(), d.safeMode, d.freezes.list(), d.nodes.get(after.GetFence().GetNode()), d.now()) != nil {
		return refused(codeAborted, reasons.ChangedWhilePlanning)
	}
	if fences {
		d.emitUsers(EventFenceOrdered, after.GetFence().GetNode(), nil, "by", after.GetFence().GetRunner())
	}
	d.replaceUserTable(after, EventFenceDone)
	return &storev1.Result{Changed: true}
}

func (d *draft) confirmFenced(c *storev1.ConfirmFenced) *storev1.Result {
	changed, why := fence.Confirm(d.userTables, d.nodes.list(), clip(c.GetId()))
	if why != nil {
		return &storev1.Result{Refusal: &storev1.Refusal{Code: uint32(codeFailedPrecondition), Reason: why}}
	}
	for _, t := range changed {
		d.replaceUserTable(t, EventFenceConfirmed)
	}
	return &storev1.Result{Changed: len(changed) > 0}
}

// replaceUserTable stores a table, with its events. off is the kind of event for a host that is now off.
func (d *draft) replaceUserTable(after *v1.UserTable, off string) {
	before := d.userTable(after.GetStore())
	after = d.withLosses(before, after)
	d.userTables = slice.Filter(d.userTables, func(t *v1.UserTable) bool { return t != before })
	if len(after.GetHosts()) > 0 {
		d.userTables = append(d.userTables, after)
		slices.SortFunc(d.userTables, func(a, b *v1.UserTable) int { return cmp.Compare(a.GetStore(), b.GetStore()) })
	}
	d.emitUserChanges(before, after, off)
	d.followMailboxes(after)
	for _, h := range slices.Concat(before.GetHosts(), after.GetHosts()) {
		d.countUserGroups(d.nodes.get(h.GetNode()))
	}
}

// countUserGroups updates Node.user_groups. It also voids the last report of a host that is off, which
// would count again between its next registration and its next report.
func (d *draft) countUserGroups(before *v1.Node) {
	if before == nil {
		return
	}
	r, after := node.Users(before), node.Copy(before)
	t := d.userTable(r.GetStore())
	h := slice.Find(t.GetHosts(), (*v1.UserHost).GetTicket, r.GetTicket())
	if d.since(schema.Fourth) && h != nil && h.GetNode() != before.GetId() {
		return // it reports the ticket of another node
	}
	switch {
	case h.GetOff() && r != nil:
		voidUsers(after)
	case t.GetRecovering() && usergroup.On(r.GetGrouping()):
		after.UserGroups = d.countOf(usergroup.From(r.GetOwned()))
	case t.GetRecovering():
	case usergroup.On(t.GetGrouping()):
		owned := usergroup.Union(slice.Map(t.GetHosts(), func(o *v1.UserHost) usergroup.Set { return usergroup.From(o.GetOwned()) }))
		after.UserGroups = d.countOf(usergroup.From(h.GetOpen()).Without(owned).Or(usergroup.Local(h)))
	case len(t.GetMoving()) > 0 && len(h.GetOwned()) == 0: // the groups end, and all hosts wait until this one has closed its users
		after.UserGroups = min(before.GetUserGroups(), uint32(usergroup.From(h.GetOpen()).Len()))
	default:
		after.UserGroups = 0
	}
	if after.GetUserGroups() != before.GetUserGroups() || node.Users(after).GetTicket() != r.GetTicket() {
		d.putNode(before, after)
	}
}

// countOf returns Node.user_groups for some groups. The test group counts only if the node has no other: a
// visit then changes no node, and a drain still waits until the node has no mailbox open.
func (d *draft) countOf(groups usergroup.Set) uint32 {
	if groups.Len() == 0 && groups.Has(usergroup.Test) && d.since(schema.Sixth) {
		return 1
	}
	return uint32(groups.Len())
}

// voidUsers ends the link between a node and its host in the table, until the node's next report.
func voidUsers(after *v1.Node) {
	if node.Users(after) != nil {
		after.Daemons = slice.Map(after.GetDaemons(), proto.CloneOf)
		r := node.Users(after)
		after.UserGroups, r.Ticket, r.Owned, r.Open = 0, "", nil, nil
	}
}

// maxPeers is the maximum number of other hosts in a report on users.
const maxPeers = 2 * usergroup.Count

// cleanUsers bounds a report on users, or returns nil for one that cannot be stored.
func cleanUsers(r *v1.UserReport) *v1.UserReport {
	if r == nil || cmp.Or(checkIdentifier("store", r.GetStore()), checkIdentifier("ticket", r.GetTicket())) != nil ||
		r.GetVersion() > maxVersion || proto.Size(r) > maxPeers*2*maxIdentity {
		return nil
	}
	r.Address, r.Error, r.FenceError = clip(r.GetAddress()), clip(r.GetError()), clip(r.GetFenceError())
	r.FenceTestError = clip(r.GetFenceTestError())
	clipParts(r.GetErrorDiagnosis(), r.GetGuard().GetFaultDiagnosis(), r.GetGuard().GetUnknownDiagnosis())
	if r.GetFenceTimeout().CheckValid() != nil {
		r.FenceTimeout = nil
	}
	r.Sources = cleanTexts(r.GetSources(), usergroup.MaxSources, MaxText)
	r.TestAccounts = cleanTests(r.GetTestAccounts())
	r.Peers = cleanTexts(r.GetPeers(), maxPeers, MaxText)
	if g := r.GetGuard(); g != nil {
		g.Fault, g.Unknown, g.Untrusted = clip(g.GetFault()), clip(g.GetUnknown()), cleanTexts(g.GetUntrusted(), maxPeers, MaxText)
	}
	return r
}

// cleanTests bounds a list of names for the test group.
func cleanTests(hashes []string) []string {
	valid := usergroup.TestsOf(hashes).Hashes()
	return valid[:min(len(valid), usergroup.MostTests)]
}
