package maintenance

import (
	"errors"

	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// With no_drain, a maintenance works in place: a node passes the same phases, but it serves all the time.
// If the node fails and the caller has an undo, the node passes the phases from Working on once more.

// InPlace reports whether a maintenance drains no node. m may be nil.
func InPlace(m *v1.Maintenance) bool { return m.GetSettings().GetNoDrain() }

// checkInPlace refuses the settings that do not go with no_drain.
func checkInPlace(s *v1.MaintenanceSettings) error {
	switch {
	case s.GetUndo() && !s.GetNoDrain():
		return errors.New("settings.undo needs no_drain; fix: set both, or neither")
	case !s.GetNoDrain():
		return nil
	case s.GetWork() != Command:
		return errors.New("no_drain needs a command that does not reboot; fix: set work to command")
	case s.GetMaxNodes() > 1:
		return errors.New("no_drain works on one node at a time; fix: leave max_nodes out")
	case s.GetDrainTimeout() != nil, s.GetQueue() == MoveQueue:
		return errors.New("no_drain ends no session and moves no mail; fix: leave drain_timeout and queue out")
	}
	return nil
}

// Undoes reports whether the work on a node is being undone, or has been. e may be nil.
func Undoes(e *v1.MaintenanceNode) bool { return e.GetUndoCause() != nil }

// Orders divides the open grants of an active maintenance into those for the work and those for its undo.
func Orders(m *v1.Maintenance) (work, undo []string) {
	undoes := func(id string) bool { return Undoes(Find(m, id)) }
	open := OpenGrants(m)
	return slice.Filter(open, func(id string) bool { return !undoes(id) }), slice.Filter(open, undoes)
}

// ChangesInPlace returns the nodes that serve although the caller's command may run there now.
func ChangesInPlace(m *v1.Maintenance) []string {
	if !Active(m) || !InPlace(m) {
		return nil
	}
	return OpenGrants(m)
}
