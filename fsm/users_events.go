package fsm

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"roster/fsm/schema"
	"roster/internal/slice"
	"roster/internal/users/usergroup"
	"roster/proto/enum"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

func (d *draft) emitUserChanges(before, after *v1.UserTable, off string) {
	on := usergroup.On(after.GetGrouping())
	if before.GetGrouping() != after.GetGrouping() && (on || usergroup.On(before.GetGrouping())) {
		d.emitUsers(EventUsersRegrouped, "", nil, "store", after.GetStore(), "grouping", enum.Word(after.GetGrouping()))
	}
	known := map[string]*v1.UserHost{}
	for _, h := range before.GetHosts() {
		known[usergroup.Peer(h)] = h
	}
	for _, h := range after.GetHosts() {
		was := known[usergroup.Peer(h)]
		switch gained := usergroup.From(h.GetOwned()).Without(usergroup.From(was.GetOwned())).OfUsers(); {
		case h.GetOff() && !was.GetOff():
			d.emitUsers(off, h.GetNode(), nil)
		case h.GetFenceFailures() > was.GetFenceFailures():
			d.emitUsers(EventFenceFailed, h.GetNode(), reasons.Quote(clip(h.GetFenceError())))
		case on && !gained.Empty():
			d.emitMoves(before, h.GetNode(), gained)
		}
	}
}

// emitMoves emits one event for each origin of the groups that a node has gained.
func (d *draft) emitMoves(before *v1.UserTable, node string, gained usergroup.Set) {
	if !d.since(schema.Sixth) {
		d.emitUsers(EventUsersMoved, node, nil, "count", reasons.Number(gained.Len()))
		return
	}
	rest := &v1.UserMove{Groups: gained.Bytes(), Cause: usergroup.CauseNoOwner}
	if before.GetRecovering() {
		rest.Cause = "" // the node has kept them
	}
	for _, m := range slices.Concat(before.GetMoves(), []*v1.UserMove{rest}) {
		if groups := gained.And(usergroup.From(m.GetGroups())); !groups.Empty() {
			d.emitUsers(EventUsersMoved, node, nil, "count", reasons.Number(groups.Len()), "groups", groups.Ranges(), "from", m.GetFromNode(), "cause", m.GetCause())
			gained = gained.Without(groups)
		}
	}
}

// withLosses returns a new table with a move for the groups of each host that is now off, or shuts down.
func (d *draft) withLosses(before, after *v1.UserTable) *v1.UserTable {
	if !d.since(schema.Sixth) || !usergroup.On(after.GetGrouping()) {
		return after
	}
	for _, was := range before.GetHosts() {
		lost := usergroup.From(was.GetOwned()).OfUsers()
		h := slice.Find(after.GetHosts(), usergroup.Peer, usergroup.Peer(was))
		hasNothing := h != nil && len(h.GetOwned()) == 0 && len(h.GetOpen()) == 0
		if hasNothing && !lost.Empty() {
			after = proto.CloneOf(after)
			after.Moves = append(after.Moves, &v1.UserMove{Groups: lost.Bytes(), FromNode: was.GetNode(), Cause: usergroup.CauseOff})
		}
	}
	return after
}

func (d *draft) emitUsers(kind, node string, why *v1.Reason, args ...string) {
	d.emit(&v1.Event{Kind: kind, Node: node, Reason: why, Message: reasons.OfEvent(kind, args...)})
}
