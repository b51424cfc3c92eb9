package users

import (
	"slices"

	"roster/fsm/schema"
	"roster/internal/users/usergroup"
	v1 "roster/proto/roster/v1"
)

// This file keeps UserTable.moves. The event of a move comes at its end, when its cause no longer shows.

// hasSixthSchema reports whether the table may have the fields of that schema.
func (t *table) hasSixthSchema() bool { return t.c.Schema == 0 || t.c.Schema >= schema.Sixth }

// noteMoves notes from where some groups move to a host, and why.
func (t *table) noteMoves(groups set, to *host) {
	if !t.hasSixthSchema() {
		return
	}
	for _, from := range t.hosts {
		if leaving := from.owned.And(groups).OfUsers(); !leaving.Empty() {
			t.forgetMoves(leaving)
			t.Moves = append(t.Moves, &v1.UserMove{Groups: leaving.Bytes(), FromNode: from.GetNode(), Cause: t.causeOf(from, to, leaving)})
		}
	}
}

func (t *table) causeOf(from, to *host, groups set) string {
	switch {
	case from.fails() || t.cutOff(from) || t.isLastResort(from):
		return usergroup.CauseFault
	case !t.inPool(from, t.pools()):
		return usergroup.CauseDrain
	case groups.Without(t.c.Trials[to.GetNode()]).Empty():
		return usergroup.CauseTrial
	}
	return usergroup.CauseShares
}

func (t *table) forgetMoves(groups set) {
	for _, m := range t.Moves {
		m.Groups = usergroup.From(m.GetGroups()).Without(groups).Bytes()
	}
	t.Moves = slices.DeleteFunc(t.Moves, func(m *v1.UserMove) bool { return len(m.GetGroups()) == 0 })
}
