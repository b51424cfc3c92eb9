package decide

import (
	"time"

	"roster/internal/health"
	"roster/internal/mail/service"
	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

// Admission says whether a service takes new clients.
type Admission uint8

// Admissions.
const (
	// NotServed means that the node does not have the service now.
	NotServed Admission = iota
	// Gone means that it has not finished its start, or that its failure is certain.
	Gone
	// Refused means that it is sick, is unsteady or has no valid certificate, and that enough other nodes are ready.
	Refused
	// Leaves means that it drains.
	Leaves
	// Takes means that it is ready, or that its failure is in doubt.
	Takes
)

const (
	// ConfirmedFor is how long a member's confirmation lasts.
	ConfirmedFor = 10 * time.Second
	// handover is how long members may take to act on a report, with a refusal or a drain.
	handover = 5 * time.Second
	// recoversWithin is how much later than its peers a service may recover from a fault that they shared.
	// Each of its dead connections to the store may first have to time out.
	recoversWithin = time.Minute
)

// Standing has the facts that decide about the clients of one service.
type Standing struct {
	Claim  *v1.ServiceClaim
	Report *v1.ServiceReport
	// Refusal is from a member's last acknowledgement, or nil. Confirmed is when that arrived.
	Refusal   *v1.RefusedService
	Confirmed time.Time
	// Closed is when an answer last closed its gate. It is zero if the service has been ready since.
	Closed time.Time
	// LastRefused is when the last acknowledgement with a leader arrived. It is zero if that had no refusal.
	LastRefused time.Time
	// LastFault is when its own report last showed a fault for which it may lose its clients.
	LastFault time.Time
	// LastShared is when a member last named it in HeartbeatAck.shared_faults.
	LastShared time.Time
	// FaultBegan is when the first failed probe or check of its present fault began. It is zero unless this
	// process of the agent has seen the service ready before that.
	FaultBegan time.Time
	// Fails is true while its probe or its check fails, or its check hangs.
	Fails bool
}

// Answer is the decision about the new clients of a service.
type Answer struct {
	Admission Admission
	// Gate is how long the gate refuses them, unless a newer answer replaces this one. 0 opens it.
	Gate time.Duration
}

// Clients decides whether a service takes new clients. The gate and the port for balancers both
// follow this answer.
func Clients(g Goal, s Standing, now time.Time) Answer {
	asked := g.Services[s.Claim.GetName()]
	sickFor := s.confirmedFor(now)
	a := Answer{Admission: admit(g.Known, asked, s, sickFor > 0)}
	switch {
	case asked.Wanted == v1.Wanted_WANTED_UNSPECIFIED || asked.Blocked.Forbids(v1.Wanted_WANTED_SERVING) || s.Claim.GetNeverStop():
	case a.Admission == Refused && s.onlyUnsteady() && !s.Report.GetRefusesClients():
		// DNS may still send it clients, and those work. So its gate closes with its next failure.
	case a.Admission == Refused:
		a.Gate = sickFor
	case a.Admission == Gone, a.Admission == Leaves && now.Sub(s.Closed) < handover: // drain_delay opens no gate
		a.Gate = ConfirmedFor
	case a.Admission == Leaves && s.sick():
		a.Gate = max(0, sickFor)
	}
	return a
}

// CountsAsClosed reports whether the present answer sets Standing.Closed. That keeps a gate closed for
// the rest of a drain, so a refusal that begins in one does not count: it must end with its cause.
func CountsAsClosed(g Goal, s Standing, now time.Time) bool {
	if Clients(g, s, now).Admission == Leaves {
		s.Refusal = nil
	}
	return Clients(g, s, now).Gate > 0
}

func admit(known bool, asked Request, s Standing, confirmed bool) Admission {
	follows, state := known && !asked.Blocked.Observe, s.Report.GetState()
	switch {
	case follows && asked.Wanted == v1.Wanted_WANTED_UNSPECIFIED, asked.Unplaced:
		return NotServed
	case follows && asked.Wanted == v1.Wanted_WANTED_DRAINING, state == draining:
		return Leaves
	case state == starting, s.Report.GetGone():
		return Gone
	case state != serving && state != failing:
		return NotServed
	case confirmed && s.Impaired():
		return Refused
	}
	return Takes
}

// Impaired reports whether the service has a fault for which better peers get its clients.
func (s Standing) Impaired() bool {
	return health.OfReport(s.Report).MayLoseClients || s.refusedForCheck()
}

// onlyUnsteady reports whether the service works now, but keeps failing.
func (s Standing) onlyUnsteady() bool {
	return !s.Fails && health.OfReport(s.Report).Outlook == health.Unsteady
}

// Ready reports whether the service answers, and nothing is known against it.
func (s Standing) Ready() bool { return node.Serves(s.Report) && !s.Impaired() }

// SharesFault reports whether a failure of the service is probably one that most of its peers have, or have just had.
func (s Standing) SharesFault(now time.Time) bool { return now.Sub(s.LastShared) < recoversWithin }

// sick reports whether the service has a fault for which its sessions may end.
func (s Standing) sick() bool { return health.OfReport(s.Report).Sick || s.refusedForCheck() }

// refusedForCheck reports whether members count a check that has never passed here. Only they know
// whether it passes on other nodes. A refusal just after another fault may still be meant for that fault.
func (s Standing) refusedForCheck() bool {
	return s.LastRefused.After(s.LastFault.Add(handover)) && health.MayBeRefused(s.Report)
}

// confirmedFor returns how much longer a member's refusal lasts. It is not positive without one.
func (s Standing) confirmedFor(now time.Time) time.Duration {
	if s.Refusal == nil {
		return 0
	}
	return s.Confirmed.Add(ConfirmedFor).Sub(now)
}

// SessionsEndAt returns when the fault will have lasted long enough to end the sessions. It is zero unless a
// member allows their end, and the beginning of the fault is known.
func (s Standing) SessionsEndAt() time.Time {
	after := s.Refusal.GetEndAfterDuration()
	if after == nil || s.FaultBegan.IsZero() {
		return time.Time{}
	}
	return s.FaultBegan.Add(after.AsDuration())
}

func (s Standing) sessionsAreDue(now time.Time) bool {
	at := s.SessionsEndAt()
	return s.Refusal.GetEndSessions() || !at.IsZero() && !now.Before(at)
}

// EndsSickSessions reports whether a member has ordered the end of the sessions of s, and the agent
// may follow that. all has the services of its daemon.
func EndsSickSessions(g Goal, s Standing, all []Standing, now time.Time) bool {
	if s.SharesFault(now) {
		return false
	}
	refused := func(s Standing) bool {
		return s.sick() && s.confirmedFor(now) > 0 && Clients(g, s, now).Gate > 0
	}
	var keep []*v1.ServiceClaim
	for _, other := range all {
		if !refused(other) && other.Report.GetState() != stopped {
			keep = append(keep, other.Claim)
		}
	}
	return refused(s) && s.sessionsAreDue(now) && service.Of(s.Claim.GetName()).EndsWhenSick() && !sharesPort(s.Claim, keep)
}
