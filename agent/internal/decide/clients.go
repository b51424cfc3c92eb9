package decide

import (
	"time"

	v1 "roster/proto/roster/v1"
)

// Admission says whether a service takes new clients.
type Admission uint8

// Admissions.
const (
	// NotServed means that the node does not have the service now, or that it has not started yet.
	NotServed Admission = iota
	// Gone means that its failure is certain.
	Gone
	// Refused means that it is sick, and that enough other nodes are ready.
	Refused
	// Leaves means that it drains.
	Leaves
	// Takes means that it is ready, or that its failure is in doubt.
	Takes
)

// Confirmation is what a member's last acknowledgement said about a service.
type Confirmation struct {
	// Refused is true if the service must get no new clients.
	Refused bool
	// Time is when the acknowledgement arrived.
	Time time.Time
}

// ConfirmedFor is how long a confirmation lasts.
const ConfirmedFor = 10 * time.Second

// Standing has the facts that decide about the clients of one service.
type Standing struct {
	Claim  *v1.ServiceClaim
	Report *v1.ServiceReport
	// ReadySince is when the service last became ready. It is zero if it was at its first report.
	ReadySince time.Time
	Confirmed  Confirmation
}

// Answer is the decision about the new clients of a service.
type Answer struct {
	Admission Admission
	// Gate is how long the gate refuses them, unless a newer answer replaces this one. 0 opens it.
	Gate time.Duration
}

// Clients decides whether a service takes new clients. The gate and the port for balancers both
// follow this answer.
func Clients(t Task, s Standing, now time.Time) Answer {
	asked := t.Services[s.Claim.GetName()]
	lasts := s.Confirmed.Time.Add(ConfirmedFor).Sub(now)
	a := Answer{Admission: admit(t.Known, asked, s, s.Confirmed.Refused && lasts > 0)}
	switch {
	case asked.Wanted != v1.Wanted_WANTED_SERVING || asked.Blocked.Forbids(asked.Wanted) || s.Claim.GetNeverStop():
	case a.Admission == Refused:
		a.Gate = lasts
	case a.Admission == Gone:
		a.Gate = ConfirmedFor
	}
	return a
}

func admit(known bool, asked Request, s Standing, confirmed bool) Admission {
	follows, state := known && !asked.Blocked.Observe, s.Report.GetState()
	switch {
	case follows && asked.Wanted == v1.Wanted_WANTED_DRAINING:
		return Leaves
	case follows && asked.Wanted != v1.Wanted_WANTED_SERVING, s.unplaced(asked):
		return NotServed
	case s.Report.GetGone():
		return Gone
	case confirmed && Fails(s.Report):
		return Refused
	// An agent that has just started trusts its set until the first probe has ended.
	case state == serving, state == failing, state == unseen && asked.Wanted == v1.Wanted_WANTED_SERVING:
		return Takes
	}
	return NotServed
}

// unplaced reports whether members keep clients from an observed service, because the topology has
// not placed it. That has no time limit. They refuse a sick service in the same way, so this is
// certain only for one that is not assigned, or that was ready when they answered.
func (s Standing) unplaced(asked Request) bool {
	wasReady := !Fails(s.Report) && !s.ReadySince.After(s.Confirmed.Time)
	return asked.Blocked.Observe && s.Confirmed.Refused && (asked.Wanted == v1.Wanted_WANTED_UNSPECIFIED || wasReady)
}

// Fails reports whether the probe or the check of a service fails.
func Fails(r *v1.ServiceReport) bool { return r.GetState() == failing || r.GetCheckFailed() }
