package monitor

import (
	"slices"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"
)

// A maintenance without a drain changes a daemon while it serves. The last results of its checks may then be from the
// old config. So the agent repeats them, and tells members when they have all ended. No clocks are compared.

// followWork repeats all checks if members name a new time of work. at may be nil.
func (m *Monitor) followWork(at *timestamppb.Timestamp) {
	if at == nil || proto.Equal(at, m.work) {
		return
	}
	for _, c := range m.checks {
		if forget := c.cfg.Part.Forget; forget != nil {
			forget()
		}
	}
	m.work, m.workHeard = at, time.Now()
	for _, c := range m.checks {
		c.hurry()
		wake(c.idleDue)
	}
	m.updateAll()
}

// checkedWork returns the value of ServiceReport.checked_work_time.
func (s *Service) checkedWork() *timestamppb.Timestamp {
	isOld := func(c *daemonCheck) bool { return c.mode == inUse && c.state.Began.Before(s.m.workHeard) }
	if !s.seen || slices.ContainsFunc(s.checks(), isOld) {
		return s.report.GetCheckedWorkTime()
	}
	return s.m.work
}
