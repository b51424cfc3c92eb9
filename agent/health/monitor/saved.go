package monitor

import (
	"context"
	"maps"
	"slices"
	"time"

	"roster/agent/health/report"
	"roster/agent/host/jsonfile"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// File is the file in the data folder that has a Saved for each service.
const File = "verdicts"

// Saved is the part of a service's health that outlives the agent's process. It is stored as JSON.
type Saved struct {
	State v1.ServiceState
	PID   int64
	// Down means that its daemon does not run.
	Gone, Down  bool
	Refuses     bool
	Certificate v1.Validity
	// Refused means that the last acknowledgement with a leader refused it.
	Refused bool                    `json:",omitzero"`
	Signals map[string]report.Entry `json:",omitempty"`
	// Parts has the results of the default check, by the name of each part.
	Parts map[string]report.Result `json:",omitempty"`
	// LastStart is how long the last start of its daemon took.
	LastStart time.Duration  `json:",omitzero"`
	History   report.History `json:",omitzero"`
	// The other fields are about the operator's check of its daemon.
	Check, IdleCheck report.Result `json:",omitzero"`
	PassesAsSpare    bool          `json:",omitzero"`
}

// Recall begins with what the last agent process has saved. That decides about clients until the first
// probe. Without it, as after an upgrade, a service that the held set assigns counts as ready.
func (m *Monitor) Recall(all map[string]Saved, held *v1.AssignmentSet) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, d := range m.daemons {
		var ofDaemon Saved
		for _, s := range d.services {
			was, has := all[s.name()]
			if has {
				ofDaemon = was
			} else if slice.Find(held.GetAssignments(), (*v1.Assignment).GetService, s.name()).GetWanted() == v1.Wanted_WANTED_SERVING {
				was.State = serving
			}
			d.starts.resumed = d.starts.resumed || was.State == starting
			s.isFound = !has
			s.recall(was)
		}
		d.down, d.starts.last = ofDaemon.Down, ofDaemon.LastStart
		for _, c := range d.checks {
			if service := c.cfg.Part.Service; service != "" {
				c.recall(all[service])
			} else {
				c.recall(ofDaemon)
			}
		}
	}
	m.updateAll()
}

func (s *Service) recall(was Saved) {
	s.probed = &v1.ServiceReport{State: was.State, Pid: was.PID, Gone: was.Gone}
	s.refuses = was.Refuses
	if was.Refuses {
		s.closed = time.Now()
	}
	if was.Refused {
		s.lastRefused = time.Now()
	}
	hasTLS := func(e *v1.Endpoint) bool { return e.GetTls() > v1.Tls_TLS_NONE }
	if slices.ContainsFunc(s.claim.GetEndpoints(), hasTLS) {
		s.certificate = was.Certificate
	}
	maps.Copy(s.earlier, was.Signals)
	s.history = was.History
}

func (c *daemonCheck) recall(was Saved) {
	c.mode = undecided
	if name := c.cfg.Part.Name; name != "" {
		was = Saved{Check: was.Parts[name]}
	}
	config := c.cfg.Fingerprint
	if was.Check.Config == config {
		c.result, c.passesAsSpare = was.Check, was.PassesAsSpare
	} else if c.state.Err != nil { // the agent's folder may have it only in the files of the check
		c.result = c.result.After(report.ValueOf(c.state), c.state.Err, time.Now())
		c.result.Failure = "" // a spare may have been repaired long ago, and an upgrade must not lower its grade
	}
	c.result.Config, c.result.Passed = config, c.cfg.LastPassed == config
	c.result.Edited = !c.result.Passed && c.cfg.LastPassed != ""

	c.idleResult = was.IdleCheck
	if !c.checksStopped {
		c.idleResult = report.Result{Config: config}
	} else if was.IdleCheck.Config != config {
		c.idleResult = report.Result{Config: config, Edited: was.IdleCheck.Passed || was.IdleCheck.Edited}
	}
}

func (c *daemonCheck) saveIn(is *Saved) {
	if c.cfg.Part.Name == "" {
		is.Check, is.IdleCheck, is.PassesAsSpare = c.result, c.idleResult, c.passesAsSpare
		return
	}
	if is.Parts == nil {
		is.Parts = map[string]report.Result{}
	}
	is.Parts[c.cfg.Part.Name] = c.result
}

// KeepsProcess reports whether pid may be the process that the last agent process saw. If not, it
// discards the saved state of the service.
func (s *Service) KeepsProcess(pid int64) bool {
	s.m.mu.Lock()
	defer s.m.mu.Unlock()
	keeps := s.probed.GetPid() == 0 || s.probed.GetPid() == pid
	if !keeps {
		s.probed = &v1.ServiceReport{Service: s.name(), State: stopped}
		s.m.update(s)
	}
	return keeps
}

// Save writes the file after each change, and once more when ctx ends.
func (m *Monitor) Save(ctx context.Context, file *jsonfile.Map[Saved]) {
	for ctx.Err() == nil {
		updated := m.Updated()
		file.Put(m.saved())
		select {
		case <-updated:
		case <-ctx.Done():
		}
	}
	file.Put(m.saved())
}

func (m *Monitor) saved() map[string]Saved {
	m.mu.Lock()
	defer m.mu.Unlock()
	all := make(map[string]Saved)
	for _, s := range m.services {
		d := s.daemon
		is := Saved{
			State: s.report.GetState(), PID: s.report.GetPid(), Gone: s.report.GetGone(), Down: d.down,
			Refuses: s.refuses, Refused: !s.lastRefused.IsZero(), Certificate: s.certificate, LastStart: d.starts.last,
			History: s.history,
		}
		for _, c := range d.checks {
			if countsFor(c.cfg.Part, s.name()) {
				c.saveIn(&is)
			}
		}
		if len(s.earlier) > 0 {
			is.Signals = maps.Clone(s.earlier)
		}
		all[s.name()] = is
	}
	return all
}
