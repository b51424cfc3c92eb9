package monitor

import (
	"google.golang.org/protobuf/proto"

	"roster/agent/health/report"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// followRetries ends the waits of the checks, and forgets the failures, for which a set has a new `node retry`.
func (m *Monitor) followRetries(set *v1.AssignmentSet) {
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
		if is.GetRetryTime() != nil && !proto.Equal(is.GetRetryTime(), was.GetRetryTime()) {
			s.retryChecks()
			s.history = report.History{}
			m.update(s)
		}
	}
}

func (s *Service) retryChecks() {
	for _, c := range s.checks() {
		if retry := c.cfg.Part.Retry; retry != nil {
			retry()
		}
		c.cfg.Check.Retry()
	}
}
