package monitor

import (
	"slices"
	"time"

	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

// This file tells the history of each service what has happened.

// noteFailure follows a new report. A start that never worked has failed no client, and a task has none.
func (s *Service) noteFailure(next *v1.ServiceReport, now time.Time) {
	hasCrashed := next.GetState() == starting && s.probed.GetDetail() != detailRestarts
	fails := node.Fails(next) || hasCrashed || node.Serves(next) && s.hangs()
	switch {
	case s.claim.GetTask():
	case fails && node.Serves(s.report):
		s.history = s.history.Began(now)
	case !fails && !next.GetUnchecked() && next.GetState() != starting: // a restart of the agent ends no hang
		s.history = s.history.Over(now)
	}
}

// hangs reports whether a check waits for the store of the service. A part that uses a port does not count:
// SMTP servers let clients wait on purpose, and senders are patient.
func (s *Service) hangs() bool {
	return slices.ContainsFunc(s.checks(), func(c *daemonCheck) bool {
		return c.state.Hangs && c.mode.runsCheck() && c.cfg.Part.Service == ""
	})
}

// notePeers takes what a member says about the peers of the service. It reports whether that is news.
func (s *Service) notePeers(ack *v1.HeartbeatAck, now time.Time) bool {
	was := s.history
	nodes, covers := ack.GetCovering()[s.name()]
	s.history = s.history.Covering(covers, nodes, now)
	if slices.Contains(ack.GetSharedFaults(), s.name()) {
		s.history = s.history.Shared()
	}
	return s.history != was
}
