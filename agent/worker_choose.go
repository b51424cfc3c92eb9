package agent

import (
	"slices"
	"time"

	"roster/agent/daemon"
	"roster/agent/internal/decide"
	v1 "roster/proto/roster/v1"
)

// Details that are reported for services that the agent does not change.
const (
	detailUnmanaged    = "it answers, but Roster did not start it: it is left alone"
	detailNeverStop    = "never_stop of this host's config keeps it: it is neither drained nor stopped"
	detailNotAdoptable = "it serves, but Roster did not start it and cannot take it over, so it can be neither drained nor stopped: give `adopt` in this agent's config"
)

// choice is the mode that one service should have now.
type choice struct {
	mode daemon.Mode
	// kept means that the service stays in its current mode, regardless of the set. why is
	// the explanation for operators.
	kept bool
	why  string
	// drains means that the service is draining. drained means that its drain is complete.
	drains, drained bool
}

type choices map[string]choice

func (c choices) set() daemon.Set {
	set := make(daemon.Set)
	for name, one := range c {
		set[name] = one.mode
	}
	return set
}

// choose returns the mode that each service should have now. It changes
// nothing.
func (w *worker) choose(t task, seen daemon.Observation, now time.Time) choices {
	all := make(choices)
	for _, s := range w.services {
		all[s.name] = w.chooseOne(t, s, seen, now)
	}
	if w.servesUnmanaged(seen) {
		return asIs(seen, detailNotAdoptable)
	}
	w.keepQueue(all, seen)
	w.keepProcess(t, all, seen)
	w.keepRunning(t, all, seen)
	return all
}

// asIs returns choices that change no service.
func asIs(seen daemon.Observation, why string) choices {
	all := make(choices)
	for name, s := range seen.Services {
		all[name] = choice{mode: s.Mode, kept: true, why: why}
	}
	return all
}

func (w *worker) chooseOne(t task, s *service, seen daemon.Observation, now time.Time) choice {
	asked, is := t.Services[s.name], seen.Services[s.name]
	switch {
	case !t.Known || asked.Blocked.Forbids(asked.Wanted):
		return choice{mode: is.Mode, kept: true, why: frozenReason(asked, is.Mode)}
	case seen.Adoptable && !t.TakesOver():
		return choice{mode: is.Mode, kept: true, why: detailUnmanaged}
	case seen.Adoptable && is.Mode != daemon.Absent:
		return choice{mode: is.Mode} // the daemon is taken over without a change
	case asked.Wanted == v1.Wanted_WANTED_SERVING:
		return choice{mode: daemon.Open}
	case s.claim.GetNeverStop() && is.Mode == daemon.Open:
		return choice{mode: is.Mode, kept: true, why: detailNeverStop}
	case asked.Wanted == v1.Wanted_WANTED_DRAINING && is.Mode != daemon.Absent:
		return w.drain(s, asked, is, now)
	case s.quiet.busyAgain(now):
		return choice{mode: daemon.Closed, drains: true}
	}
	return choice{mode: daemon.Absent}
}

// frozenReason explains which part of a request is not done because the service is
// frozen. It returns "" if nothing is left to do.
func frozenReason(asked decide.Request, is daemon.Mode) string {
	verb := ""
	switch {
	case asked.Blocked.Why == "" || asked.Blocked.Observe:
	case asked.Wanted == v1.Wanted_WANTED_SERVING && is == daemon.Absent:
		verb = "not started"
	case asked.Wanted == v1.Wanted_WANTED_SERVING && is == daemon.Closed:
		verb = "its drain is not taken back"
	case asked.Wanted == v1.Wanted_WANTED_DRAINING && is == daemon.Open:
		verb = "not drained"
	case asked.Wanted == v1.Wanted_WANTED_UNSPECIFIED && is != daemon.Absent:
		verb = "not stopped"
	}
	if verb == "" {
		return ""
	}
	return verb + ": " + asked.Blocked.Why
}

// servesUnmanaged reports whether services may answer from a daemon that the driver did
// not start and cannot take over. If the config sets observe mode, that daemon is the
// operator's own, and the agent must not start a second copy.
func (w *worker) servesUnmanaged(seen daemon.Observation) bool {
	if seen.Running || seen.Adoptable || !w.a.observes() || w.wanted.Runs() {
		return false
	}
	for _, s := range w.services {
		state := w.a.reports.state(s.name)
		if len(s.claim.GetEndpoints()) > 0 && (state == v1.ServiceState_SERVICE_STATE_UNSPECIFIED || state == v1.ServiceState_SERVICE_STATE_SERVING) {
			return true
		}
	}
	return false
}

// keepQueue keeps a daemon running, with its ports closed, until its local queue is
// empty. A stopped daemon with queued messages is started again. A queue of unknown
// length counts as not empty, unless the daemon was stopped on purpose.
func (w *worker) keepQueue(all choices, seen daemon.Observation) {
	if seen.Adoptable || w.unmanaged.set || seen.Queued == nil && !seen.Running && !seen.Crashed || seen.Queued != nil && *seen.Queued == 0 {
		return
	}
	delivers := func(s *service) bool {
		return s.claim.GetLocalQueue() && all[s.name].mode == daemon.Open && !all[s.name].drains
	}
	if slices.ContainsFunc(w.services, delivers) {
		return
	}
	stoppedOrIdle := !seen.Running || !modes(seen).Runs()
	for _, s := range w.services {
		c, served := all[s.name], stoppedOrIdle || seen.Services[s.name].Mode != daemon.Absent
		if s.claim.GetLocalQueue() && !c.kept && c.mode != daemon.Open && served {
			all[s.name] = choice{mode: daemon.Closed, drains: true}
		}
	}
}

// keepProcess prevents a change that needs a new process while one of the
// services is frozen or must never stop.
func (w *worker) keepProcess(t task, all choices, seen daemon.Observation) {
	if !replacesProcess(w.nextChangeMode(seen)) || !seen.Running || !changesProcess(modes(seen), all.set()) {
		return
	}
	why := ""
	for _, s := range w.services {
		if off := t.Services[s.name].Blocked; off.Why != "" {
			why = off.Why
		} else if s.claim.GetNeverStop() && seen.Services[s.name].Mode == daemon.Open {
			why = "a change would restart " + s.name + ", which never_stop of this host's config keeps"
		}
	}
	if why == "" {
		return
	}
	for name, c := range all {
		if is := seen.Services[name].Mode; is != c.mode {
			all[name] = choice{mode: is, kept: true, why: "not changed: " + why}
		}
	}
}

func modes(seen daemon.Observation) daemon.Set {
	have := make(daemon.Set)
	for name, s := range seen.Services {
		have[name] = s.Mode
	}
	return have
}

// changesProcess reports whether another process is needed to serve want.
func changesProcess(have, want daemon.Set) bool {
	for name, mode := range want {
		if (mode == daemon.Absent) != (have[name] == daemon.Absent) {
			return true
		}
	}
	return false
}

// nextChangeMode returns the change mode for the next change. A daemon that uses the
// gate needs one restart if its process lacks a service. This happens if the process
// started before the gate was used, or before the service was added to the config.
func (w *worker) nextChangeMode(seen daemon.Observation) v1.ChangeMode {
	if w.mode == v1.ChangeMode_CHANGE_MODE_GATE && seen.Partial {
		return v1.ChangeMode_CHANGE_MODE_RESTART
	}
	return w.mode
}
