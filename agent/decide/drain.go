package decide

import (
	"slices"
	"time"

	"roster/agent/daemon"
	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

// A service drains in steps. First it still accepts new sessions, so that clients and load
// balancers notice the change. Then it refuses them, and with drain_idle its quiet sessions end.
// Near the end, the remaining sessions are closed one by one.

// EndWithin is the longest time over which all sessions of a service are ended. The final phase
// of a drain lasts a tenth of the drain timeout, but at most EndWithin.
const EndWithin = 30 * time.Second

// externalDriver is the driver of a daemon that something else starts and stops.
const externalDriver = "external"

// Drain has the facts about the drain of a service. The zero value means that none has begun.
type Drain struct {
	// Closes is the end of its delay, and Ends its deadline, by this host's clock.
	Closes, Ends time.Time
	// Idle is its drain_idle. It is 0 if there is none, or if that is not safe for the protocol.
	Idle time.Duration
	// AllQuiet is true if every session is quiet.
	AllQuiet bool
	// GoodbyeAtStop is true if the daemon says goodbye to these sessions when its process ends,
	// and has no other way to say it. LeftToStop is true once they have had the Ending AtStop.
	GoodbyeAtStop, LeftToStop bool
}

// Ending says which sessions of a service end now.
type Ending uint8

// Endings.
const (
	// None keeps every session.
	None Ending = iota
	// Quiet ends those that have carried no data for drain_idle.
	Quiet
	// All ends any of them, so that none is left at the deadline.
	All
	// AtStop means that all are quiet, and are left to the daemon's own goodbye.
	AtStop
)

// drain returns the next step for a service that is draining.
func (d Daemon) drain(s Service) Choice {
	if s.Drain.Ends.IsZero() || d.Now.Before(s.Drain.Closes) {
		if s.Claim.GetTask() && !s.Drain.Ends.IsZero() { // no balancer must notice it first
			return Choice{Mode: daemon.Closed, Drains: true}
		}
		return Choice{Mode: s.Is.Mode, Drains: true}
	}
	over := s.Is.Sessions != nil && *s.Is.Sessions == 0 || !d.Now.Before(s.Drain.Ends) || s.State == drained && !s.Drain.LeftToStop
	// Some drivers cannot refuse new sessions. For them, a service counts as closed after
	// a successful Set with the mode Closed.
	closed := s.Is.Mode == daemon.Closed || d.Last.Want[s.Name] == daemon.Closed && d.Last.Why == ""
	return Choice{Mode: daemon.Closed, Drains: true, Drained: closed && over && !s.deliversOn()}
}

// deliversOn reports whether a daemon that the agent does not stop has a delivery in progress. Its operator
// stops it once it is drained, which could send that message twice. So no deadline ends this wait.
func (s Service) deliversOn() bool {
	isSending := s.Name == node.Outbound && s.Claim.GetTask() && s.Claim.GetDriver() == externalDriver
	return isSending && s.Is.Sessions != nil && *s.Is.Sessions > 0
}

// busyAgain reports whether the stop must wait, because a session has become busy since the
// service was reported as drained.
func (d Drain) busyAgain(now time.Time) bool {
	return d.LeftToStop && !d.AllQuiet && now.Before(d.Ends)
}

// withEndings adds to the choices which sessions end now.
func (d Daemon) withEndings(all Choices) Choices {
	for _, s := range d.Services {
		c := all[s.Name]
		hasSessions := s.Is.Sessions != nil && *s.Is.Sessions > 0
		if hasSessions && !c.Kept && c.Mode == daemon.Closed && s.Asked.Wanted == v1.Wanted_WANTED_DRAINING && !s.Drain.Ends.IsZero() {
			c.Ends = d.ending(s, all)
			c.Drained = c.Drained || c.Ends == AtStop
			all[s.Name] = c
		}
	}
	return all
}

func (d Daemon) ending(s Service, all Choices) Ending {
	others := func(holds func(Service, Choice) bool) (claims []*v1.ServiceClaim) {
		for _, other := range d.Services {
			if other.Name != s.Name && holds(other, all[other.Name]) {
				claims = append(claims, other.Claim)
			}
		}
		return claims
	}
	serve := others(func(_ Service, c Choice) bool { return c.Accepts() })
	drain := others(func(_ Service, c Choice) bool { return c.Drains && !c.Drained })
	keepQuiet := others(func(other Service, c Choice) bool { return keepsQuietSessions(other, c, s.Drain.Idle) })
	switch goodbye := d.stopSaysGoodbye(s, all); {
	case goodbye && s.Drain.AllQuiet && len(drain) == 0: // before that, the stop would not end the process
		return AtStop
	case goodbye:
		return None
	case s.Drain.Ends.Sub(d.Now) <= min(s.Asked.Timeout/10, EndWithin) && !sharesPort(s.Claim, serve):
		return All
	case s.Drain.Idle > 0 && !sharesPort(s.Claim, keepQuiet):
		return Quiet
	}
	return None
}

// keepsQuietSessions reports whether a service may have sessions that must outlast a quiet time.
func keepsQuietSessions(s Service, c Choice, idle time.Duration) bool {
	ends := !c.Kept && c.Mode == daemon.Closed && (c.Drained || s.Drain.Idle > 0 && s.Drain.Idle <= idle)
	return c.Mode != daemon.Absent && !ends
}

// stopSaysGoodbye reports whether the process ends with a drain that has drain_idle, and says
// goodbye to its sessions then.
func (d Daemon) stopSaysGoodbye(s Service, all Choices) bool {
	stays := d.Need.Why != "" || slices.ContainsFunc(d.Services, func(other Service) bool {
		return all[other.Name].Kept || other.Asked.Wanted == v1.Wanted_WANTED_SERVING
	})
	return s.Drain.GoodbyeAtStop && s.Drain.Idle > 0 && (ReplacesProcess(d.Mode) || !stays)
}

// sharesPort reports whether one of the services that keep their sessions has a port of s. No
// session of s may end then: the agent cannot tell which service a connection belongs to. Hosts
// are not compared, since one listener may have several addresses and names.
func sharesPort(s *v1.ServiceClaim, keep []*v1.ServiceClaim) bool {
	for _, other := range keep {
		for _, e := range other.GetEndpoints() {
			if slices.ContainsFunc(s.GetEndpoints(), func(own *v1.Endpoint) bool { return own.GetPort() == e.GetPort() }) {
				return true
			}
		}
	}
	return false
}
