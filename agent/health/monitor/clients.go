package monitor

import (
	"cmp"
	"slices"
	"time"

	"roster/agent/balancer"
	"roster/agent/decide"
	"roster/internal/health"
	traits "roster/internal/mail/service"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// fullWeightAfter is how long a service that has become ready takes to get its full weight.
const fullWeightAfter = 30 * time.Second

// loweredFor is how long a weight that members have lowered lasts without a leader.
const loweredFor = 15 * time.Second

// usualGreeting is how long a server may be silent on a new connection before balancers prefer other nodes.
const usualGreeting = 2 * time.Second

// clients has the facts about the new clients of a service.
type clients struct {
	// refuses is true while they are kept away. closing is true from the decision to close the gate until
	// the result is known.
	refuses, closing bool
	// These are the times of decide.Standing.
	closed, lastRefused, lastFault, lastShared, faultBegan time.Time
	// wasUnready is true if the service was not ready at its last announced report.
	wasUnready bool
	// isFound is true while the first agent of a host tests a service that ran before. Its caches are warm, so it
	// needs no slow start.
	isFound bool
	// readySince is when it last became ready. It is zero if it was at its first report.
	readySince time.Time
	// late counts the agent's connections that have waited too long for a greeting, and still do.
	late int
}

// AwaitGreeting gives the service of an endpoint the lowest weight from usualGreeting until ended is
// called. That is no failure yet, but new clients would wait as well.
func (m *Monitor) AwaitGreeting(e *v1.Endpoint) (ended func()) {
	add := func(n int) {
		s := m.Service(e.GetService())
		m.mu.Lock()
		defer m.mu.Unlock()
		s.late += n
	}
	timer := time.AfterFunc(usualGreeting, func() { add(1) })
	return func() {
		if !timer.Stop() {
			add(-1)
		}
	}
}

// mayRefuse reports whether the gate of the service is closed, or is about to close.
func (c clients) mayRefuse() bool { return c.refuses || c.closing }

// refusal returns what the last acknowledgement says against the service, or nil.
func (s *Service) refusal() *v1.RefusedService {
	return slice.Find(s.m.ack.GetRefused(), (*v1.RefusedService).GetService, s.name())
}

// isNeeded reports whether the last acknowledgement gives the service its full weight despite a fault.
func (s *Service) isNeeded() bool { return slices.Contains(s.m.ack.GetNeeded(), s.name()) }

// awaitsTest reports whether members keep clients away until a verifier has tested the service. Its gate stays open.
func (s *Service) awaitsTest() bool {
	return slices.Contains(s.m.ack.GetAwaitsTest(), s.name()) && time.Since(s.m.acked) < decide.ConfirmedFor
}

func (s *Service) standing() decide.Standing {
	return decide.Standing{
		Claim: s.claim, Report: s.report, Refusal: s.refusal(), Confirmed: s.m.acked,
		Closed: s.closed, LastRefused: s.lastRefused, LastFault: s.lastFault,
		LastShared: s.lastShared, FaultBegan: s.faultBegan, Fails: s.history.Fails,
	}
}

// Standings returns the facts that decide about the clients of the daemon's services, in the order of their claims.
func (d *Daemon) Standings() []decide.Standing {
	d.m.mu.Lock()
	defer d.m.mu.Unlock()
	return slice.Map(d.services, (*Service).standing)
}

// admit decides about the new clients of the service, and notes when that closes its gate.
func (s *Service) admit(goal decide.Goal) decide.Answer {
	now, is := time.Now(), s.standing()
	answer := decide.Clients(goal, is, now)
	if decide.CountsAsClosed(goal, is, now) {
		s.closed = now
	}
	return answer
}

// AnswerBalancer says whether the service gets new clients, and with what weight. It needs no member.
func (s *Service) AnswerBalancer(goal decide.Goal) balancer.Answer {
	s.m.mu.Lock()
	defer s.m.mu.Unlock()
	switch is := s.admit(goal).Admission; {
	case is == decide.Leaves, is == decide.Refused, is == decide.Takes && s.awaitsTest():
		return balancer.Answer{State: balancer.Drain}
	case is == decide.Takes && !s.mayRefuse(): // the gate opens first
		return balancer.Answer{State: balancer.Ready, Weight: s.weight()}
	}
	return balancer.Answer{State: balancer.Down}
}

// orderedWeight returns the weight in the last acknowledgement. Only a leader ends a lowered weight.
// So the weight by capacity replaces it then, unless the service still has a fault that may be its reason.
func (s *Service) orderedWeight() uint32 {
	normal := s.m.ack.GetNormalWeights()[s.name()]
	if normal > 0 && time.Since(s.m.led) >= loweredFor && !health.MayBeRefused(s.report) {
		return normal
	}
	return cmp.Or(s.m.ack.GetWeights()[s.name()], 100)
}

// weight returns the weight of a service that takes clients.
func (s *Service) weight() uint32 {
	isNeeded := s.isNeeded()
	if s.standing().Impaired() && !isNeeded || s.stalled() || s.late > 0 {
		return 1 // if all nodes have this fault, their shares stay equal
	}
	// Only members know whether a check that has only failed here passes elsewhere.
	if unheard := time.Since(s.m.acked) > decide.ConfirmedFor; unheard && !isNeeded && health.MayBeRefused(s.report) {
		return 1
	}
	full := time.Duration(min(s.orderedWeight(), 100))
	// Each step of a rising weight would move sticky clients between working nodes. Without room, it would overload a peer.
	if traits.Of(s.name()).Sticky || s.history.LacksRoom(time.Now()) {
		return uint32(full)
	}
	// A weight that the leader has lowered is not lowered again, or an unproven node would wait long for its first client.
	normal := max(full, time.Duration(s.m.ack.GetNormalWeights()[s.name()]))
	ready := min(time.Since(s.readySince), fullWeightAfter)
	return uint32(min(full, max(1, normal/10, normal*ready/fullWeightAfter)))
}
