// Package decide makes the decisions of an agent about one daemon: which mode each service should
// have, which sessions end, which state is reported, and who gets new clients. It is pure:
// observations and the time go in, and a value comes out. It must not call a driver, a member or
// the kernel. Begin reading at Step and Clients.
package decide

import (
	"maps"
	"slices"
	"time"

	"roster/agent/daemon"
	v1 "roster/proto/roster/v1"
)

// Short names for the states of a service.
const (
	unseen   = v1.ServiceState_SERVICE_STATE_UNSPECIFIED
	stopped  = v1.ServiceState_SERVICE_STATE_STOPPED
	starting = v1.ServiceState_SERVICE_STATE_STARTING
	serving  = v1.ServiceState_SERVICE_STATE_SERVING
	failing  = v1.ServiceState_SERVICE_STATE_FAILING
	draining = v1.ServiceState_SERVICE_STATE_DRAINING
	drained  = v1.ServiceState_SERVICE_STATE_DRAINED
)

// Daemon has the facts about one daemon at one step.
type Daemon struct {
	Goal     Goal
	Now      time.Time
	Services []Service
	Seen     daemon.Observation
	// Unseen is true if the daemon could not be observed. Seen then assumes that nothing has changed.
	Unseen bool
	// Mode is the daemon's usual change mode.
	Mode v1.ChangeMode
	// Observes is true if the config sets observe mode. Unmanaged is true if the daemon last ran
	// without Roster.
	Observes, Unmanaged bool
	// Stray is true if the operator's check has started the process, and the set does not want it.
	Stray bool
	// Emptied is true if the daemon had no queued message and could accept none when it last ran.
	Emptied bool
	// KeptMail is true if a maintenance has kept the queue, and it has not been empty since.
	KeptMail bool
	// DeliversSince is when the present deliveries from a kept queue were first seen, or zero.
	DeliversSince time.Time
	// Unsafe says why the daemon damages mail while it runs, or is "". A gate is not enough then,
	// since programs on its own host reach it too.
	Unsafe string
	Need   Need
	Last   Attempt
}

// Service has the facts about one service of a daemon.
type Service struct {
	Name  string
	Claim *v1.ServiceClaim
	// Asked and Is are its parts of the goal and of the observation.
	Asked Request
	Is    daemon.Service
	// State is that of its last report.
	State v1.ServiceState
	Drain Drain
	Start FailedStart
}

// Attempt is the last call of the driver's Set.
type Attempt struct {
	// Want is the set that was passed. Got has the modes that were observed after the last success.
	Want, Got daemon.Set
	// Why is its error, for operators. It is "" if it succeeded. Fix is that of the error.
	Why, Fix string
	// NotBefore is when the same set may be passed again. A different set is tried immediately.
	NotBefore time.Time
}

// Action is what the driver is asked for.
type Action uint8

// Actions.
const (
	// Report means that the state of the daemon is unknown, so it is left alone.
	Report Action = iota
	// Keep means that the driver has nothing to do.
	Keep
	// Change means that the driver gets the set of the choices now.
	Change
	// Wait means that the same change was tried a short time ago.
	Wait
)

// Plan is the decision of one step.
type Plan struct {
	Action  Action
	Choices Choices
}

// Step decides what happens to a daemon now.
func Step(d Daemon) Plan {
	if d.Unseen {
		return Plan{Report, d.asIs("")}
	}
	all := d.choose()
	switch want := all.Set(); {
	case d.settled(want) && !d.unfinished(all) && !d.startsOrStopsIdle(all):
		return Plan{Keep, d.withEndings(all)}
	case maps.Equal(want, d.Last.Want) && d.Now.Before(d.Last.NotBefore):
		return Plan{Wait, all}
	}
	return Plan{Change, all}
}

// settled reports whether the driver has nothing to do. Some drivers cannot refuse new
// sessions or stop a single service. For them, one successful Set is enough, even if the
// service stays open. The gate can close every port, so a port that is wrongly open
// means that the gate's rules were deleted.
func (d Daemon) settled(want daemon.Set) bool {
	if d.Seen.Adoptable {
		return !d.Goal.TakesOver() && !d.StopsStray()
	}
	done := d.Seen.Running && d.Last.Why == "" && maps.Equal(want, d.Last.Want)
	return !slices.ContainsFunc(d.Services, func(s Service) bool {
		is, mode := s.Is.Mode, want[s.Name]
		gated := d.Mode == v1.ChangeMode_CHANGE_MODE_GATE && len(s.Claim.GetEndpoints()) > 0
		return is != mode && (is < mode || !done || gated || is != d.Last.Got[s.Name])
	})
}

// unfinished reports whether the last attempt at the same set failed or was
// interrupted. Even if all services have the wanted mode, work may be left: a
// record was not written, or an old process did not end.
func (d Daemon) unfinished(all Choices) bool {
	for _, c := range all {
		if c.Kept {
			return false
		}
	}
	return d.Seen.Unfinished || d.Last.Why != "" && maps.Equal(all.Set(), d.Last.Want)
}
