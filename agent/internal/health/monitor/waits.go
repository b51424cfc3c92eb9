package monitor

import (
	"google.golang.org/protobuf/proto"

	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// This file ends the waits of checks. A hold keeps clients from a node that fails more often than its
// peers. So it ends after a fault that they shared, and when members or an operator choose the node again.

// endWaits follows the new orders of a set: the start of a service, and `node retry`.
func (m *Monitor) endWaits(set *v1.AssignmentSet) {
	last := m.set
	m.set = set
	if last == nil { // the last agent process has followed this set
		return
	}
	for _, is := range set.GetAssignments() {
		s := m.Service(is.GetService())
		if s == nil || is.GetWanted() != v1.Wanted_WANTED_SERVING {
			continue
		}
		was := slice.Find(last.GetAssignments(), (*v1.Assignment).GetService, s.name())
		switch {
		case is.GetRetryTime() != nil && !proto.Equal(is.GetRetryTime(), was.GetRetryTime()):
			s.retryChecks()
		case was.GetWanted() != v1.Wanted_WANTED_SERVING:
			s.endHolds()
		}
	}
}

func (s *Service) endHolds() {
	for _, c := range s.checks() {
		c.cfg.Check.EndHold()
	}
}

func (s *Service) retryChecks() {
	for _, c := range s.checks() {
		c.cfg.Check.Retry()
	}
}
