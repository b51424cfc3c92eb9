package decide

import (
	"slices"

	"roster/agent/daemon"
	v1 "roster/proto/roster/v1"
)

// Details that are reported for services that the agent does not change.
const (
	detailUnmanaged    = "it answers, but Roster did not start it: it is left alone"
	detailNeverStop    = "never_stop of this host's config keeps it: it is neither drained nor stopped"
	detailNotAdoptable = "it serves, but Roster did not start it and cannot take it over, so it can be neither drained nor stopped: give `adopt` in this agent's config"
)

// Choice is the mode that one service should have now.
type Choice struct {
	Mode daemon.Mode
	// Kept means that the service stays in its current mode, regardless of the set. Why is
	// the explanation for operators.
	Kept bool
	Why  string
	// Drains means that the service is draining. Drained means that its drain is complete.
	Drains, Drained bool
	Ends            Ending
	// Standby means that a task is off, and counts as ready.
	Standby bool
}

// Choices has the choice of each service, and that of daemon.Idle if the daemon runs without one.
type Choices map[string]Choice

// Set returns the set for the driver.
func (all Choices) Set() daemon.Set {
	set := make(daemon.Set)
	for name, c := range all {
		set[name] = c.Mode
	}
	return set
}

// HasWork reports whether the daemon runs for a service or its queue, and is not just idle.
func (all Choices) HasWork() bool {
	_, idle := all[daemon.Idle]
	return !idle && all.Set().Runs()
}

// Accepts reports whether the service keeps accepting new sessions.
func (c Choice) Accepts() bool { return c.Mode == daemon.Open && !c.Drains }

func (d Daemon) choose() Choices {
	if d.servesUnmanaged() {
		return d.asIs(detailNotAdoptable)
	}
	if d.Seen.Adoptable && d.StopsStray() {
		// The driver only takes it over. The next step lets it deliver its queue, and stops it.
		return Choices{daemon.Idle: {Mode: daemon.Open}}
	}
	all := make(Choices)
	if d.stopsAsUnsafe() {
		return all
	}
	for _, s := range d.Services {
		all[s.Name] = d.chooseOne(s)
	}
	d.keepQueue(all)
	d.keepUsers(all)
	d.keepProcess(all)
	d.keepRunning(all)
	return all
}

// stopsAsUnsafe reports whether the daemon must not run, and the agent may stop it.
func (d Daemon) stopsAsUnsafe() bool {
	return d.Unsafe != "" && d.Goal.Known && !d.Seen.Adoptable && !slices.ContainsFunc(d.Services, func(s Service) bool {
		return s.Asked.Blocked.Forbids(v1.Wanted_WANTED_SERVING) || s.Claim.GetNeverStop()
	})
}

// asIs returns choices that change no service.
func (d Daemon) asIs(why string) Choices {
	all := make(Choices)
	for _, s := range d.Services {
		all[s.Name] = Choice{Mode: s.Is.Mode, Kept: true, Why: why}
	}
	return all
}

func (d Daemon) chooseOne(s Service) Choice {
	switch is := s.Is.Mode; {
	case !d.Goal.Known || s.Asked.Blocked.Forbids(s.Asked.Wanted):
		return Choice{Mode: is, Kept: true, Why: frozenReason(s.Asked, is), Standby: s.Asked.Standby}
	case d.Seen.Adoptable && !d.Goal.TakesOver():
		return Choice{Mode: is, Kept: true, Why: detailUnmanaged}
	case d.Seen.Adoptable && is != daemon.Absent:
		return Choice{Mode: is} // the daemon is taken over without a change
	case s.goesOnStandby():
		return Choice{Mode: daemon.Closed, Standby: true}
	case s.Asked.Wanted == v1.Wanted_WANTED_SERVING:
		return Choice{Mode: daemon.Open}
	case s.Claim.GetNeverStop() && is == daemon.Open:
		return Choice{Mode: is, Kept: true, Why: detailNeverStop}
	case !d.Seen.Running || is == daemon.Absent:
		return Choice{Mode: daemon.Absent} // no session is left to drain
	case s.Asked.Wanted == v1.Wanted_WANTED_DRAINING:
		return d.drain(s)
	case s.Drain.busyAgain(d.Now):
		return Choice{Mode: daemon.Closed, Drains: true}
	}
	return Choice{Mode: daemon.Absent}
}

// goesOnStandby reports whether the set asks for that, and no freeze or never_stop keeps the task open.
func (s Service) goesOnStandby() bool {
	kept := s.Is.Mode == daemon.Open && (s.Claim.GetNeverStop() || s.Asked.Blocked.Why != "")
	return s.Asked.Standby && !kept
}

// frozenReason explains which part of a request is not done because the service is
// frozen. It returns "" if nothing is left to do.
func frozenReason(asked Request, is daemon.Mode) string {
	switch why := asked.Blocked.Why; {
	case why == "" || asked.Blocked.Observe:
	case asked.Wanted == v1.Wanted_WANTED_SERVING && is == daemon.Absent:
		return "not started: " + why
	case asked.Wanted == v1.Wanted_WANTED_SERVING && is == daemon.Closed:
		return "its drain is not taken back: " + why
	case asked.Wanted == v1.Wanted_WANTED_DRAINING && is == daemon.Open:
		return "not drained: " + why
	case asked.Wanted == v1.Wanted_WANTED_UNSPECIFIED && is != daemon.Absent:
		return "not stopped: " + why
	}
	return ""
}

// servesUnmanaged reports whether services may answer from a daemon that the driver did
// not start and cannot take over. If the config sets observe mode, that daemon is the
// operator's own, and the agent must not start a second copy.
func (d Daemon) servesUnmanaged() bool {
	if d.Seen.Running || d.Seen.Adoptable || !d.Observes || d.Last.Want.Runs() {
		return false
	}
	return slices.ContainsFunc(d.Services, func(s Service) bool {
		return len(s.Claim.GetEndpoints()) > 0 && (s.State == unseen || s.State == serving)
	})
}

// mayHaveMail reports whether the daemon's local queue must be delivered. A queue of unknown
// length counts as not empty, unless the daemon was stopped on purpose or ended after its drain.
func (d Daemon) mayHaveMail() bool {
	switch {
	case d.Seen.Adoptable || d.Unmanaged:
		return false
	case d.Seen.Queued != nil:
		return *d.Seen.Queued > 0
	case d.KeptMail:
		return true
	}
	return d.Seen.Running || d.Seen.Crashed && !d.Emptied
}

// Emptied reports whether a daemon has no queued message, and no client can give it one.
func Emptied(seen daemon.Observation) bool {
	none := func(count *uint32) bool { return count != nil && *count == 0 }
	for _, s := range seen.Services {
		if s.Mode == daemon.Open || s.Mode == daemon.Closed && !none(s.Sessions) {
			return false
		}
	}
	return none(seen.Queued)
}

// keepQueue keeps a daemon running, with its ports closed, until its local queue is
// empty. A stopped daemon with queued messages is started again.
func (d Daemon) keepQueue(all Choices) {
	delivers := func(s Service) bool { return s.Claim.GetLocalQueue() && all[s.Name].Accepts() }
	if !d.mayHaveMail() || slices.ContainsFunc(d.Services, delivers) {
		return
	}
	if d.leavesQueue() {
		return
	}
	stoppedOrIdle := !d.Seen.Running || !Modes(d.Seen).Runs()
	for _, s := range d.Services {
		c, served := all[s.Name], stoppedOrIdle || s.Is.Mode != daemon.Absent
		if s.Claim.GetLocalQueue() && !c.Kept && c.Mode != daemon.Open && served {
			all[s.Name] = Choice{Mode: daemon.Closed, Drains: true}
		}
	}
}

// keepProcess prevents a change that needs a new process while one of the
// services is frozen or must never stop.
func (d Daemon) keepProcess(all Choices) {
	if !ReplacesProcess(d.ChangeMode()) || !d.changesProcess(all) {
		return
	}
	why := ""
	for _, s := range d.Services {
		if s.Asked.Blocked.Why != "" {
			why = s.Asked.Blocked.Why
		} else if s.Claim.GetNeverStop() && s.Is.Mode == daemon.Open {
			why = "a change would restart " + s.Name + ", which never_stop of this host's config keeps"
		}
	}
	for _, s := range d.Services {
		if why != "" && s.Is.Mode != all[s.Name].Mode {
			all[s.Name] = Choice{Mode: s.Is.Mode, Kept: true, Why: "not changed: " + why}
		}
	}
}

// Modes returns the observed mode of each service.
func Modes(seen daemon.Observation) daemon.Set {
	have := make(daemon.Set)
	for name, s := range seen.Services {
		have[name] = s.Mode
	}
	return have
}

// changesProcess reports whether the choices start or stop a service of a daemon that runs.
func (d Daemon) changesProcess(all Choices) bool {
	return d.Seen.Running && slices.ContainsFunc(d.Services, func(s Service) bool {
		return (all[s.Name].Mode == daemon.Absent) != (s.Is.Mode == daemon.Absent)
	})
}

// ChangeMode returns the change mode for the next change. A daemon that uses the
// gate needs one restart if its process lacks a service. This happens if the process
// started before the gate was used, or before the service was added to the config.
func (d Daemon) ChangeMode() v1.ChangeMode {
	if d.Mode == v1.ChangeMode_CHANGE_MODE_GATE && d.Seen.Partial {
		return v1.ChangeMode_CHANGE_MODE_RESTART
	}
	return d.Mode
}

// ReplacesProcess reports whether a change of one service replaces the daemon's process.
func ReplacesProcess(mode v1.ChangeMode) bool {
	return mode == v1.ChangeMode_CHANGE_MODE_OVERLAP || mode == v1.ChangeMode_CHANGE_MODE_RESTART
}
