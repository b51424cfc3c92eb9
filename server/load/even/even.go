// Package even judges how the sessions of a service are spread over its nodes. With rebalance_sessions,
// it decides how many quiet sessions each node gives up, and which nodes get their clients.
//
// groups.go reads the cluster, and says what forbids ending sessions. spread.go compares each node with
// its share. An attempt (attempt.go) evens out one group in rounds, for as long as that helps. There is
// one attempt for each change of the nodes. Begin reading at [Evener.Decide].
//
// The package is pure: it must not know a clock, Raft, or how an agent ends a session.
package even

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"time"

	"roster/fsm"
	"roster/internal/health"
	"roster/internal/slice"
	"roster/proto/reasons"
	peerv1 "roster/proto/roster/peer/v1"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

const (
	// Every is the time between two decisions.
	Every = 5 * time.Second
	// settlesWithin is how long a difference must last before it counts. It is also the wait after a change
	// or a hold, in which the slow start of a new node ends.
	settlesWithin = 30 * time.Second
	// forgottenAfter is how long a group must stay even. A later difference has a new cause, and gets a new attempt.
	forgottenAfter = 10 * time.Minute
	// mostNamed limits each list of nodes.
	mostNamed = 50
)

// Decision is what follows from one look at all groups.
type Decision struct {
	Uneven   []*v1.UnevenSessions
	Steering []*peerv1.NodeSteering
	Events   []*storev1.NoteSessions
}

// Evener remembers what it has seen and tried. Its zero value knows nothing, so a new leader
// looks again. One goroutine may use it at a time.
type Evener struct{ groups map[health.Group]*memory }

// Verdicts returns the operator's decision on a proposed plan, or PLAN_STATE_PENDING.
type Verdicts func(plan string) v1.PlanState

// Decide notes the sessions, and returns what follows from them. Call it each [Every].
func (e *Evener) Decide(groups []Group, verdicts Verdicts, now time.Time) (d Decision) {
	before := e.groups
	e.groups = make(map[health.Group]*memory, len(groups))
	for _, g := range groups {
		m := cmp.Or(before[g.Group], new(memory))
		e.groups[g.Group] = m
		m.decide(g, verdicts, now, &d)
	}
	return d
}

// memory is what an Evener remembers about one group.
type memory struct {
	// version is the group's. It has had that one, and no hold, since calmSince.
	version   string
	calmSince time.Time
	// unevenSince and evenSince say since when the group is so. One of them is zero.
	unevenSince, evenSince time.Time
	// attempt is nil unless one is under way.
	attempt *attempt
	// plan is the one that has allowed the attempt, or empty.
	plan string
	// outcome says how the attempt for this version has ended. It is nil before that.
	outcome *v1.Reason
}

func (m *memory) decide(g Group, verdicts Verdicts, now time.Time, d *Decision) {
	s := spreadOf(g.Nodes)
	m.noteSpread(s, now)
	if m.attempt != nil {
		m.attempt.count(g.Nodes)
	}
	if g.Version != m.version || g.Hold != nil {
		m.end(g, fsm.EventSessionsStopped, cmp.Or(g.Hold, reasons.New(reasons.NodesChanged)), d)
		m.version, m.calmSince, m.outcome = g.Version, now, nil
	}
	if m.attempt != nil {
		m.goOn(g, s, now, d)
	}
	lasts := !m.unevenSince.IsZero() && now.Sub(m.unevenSince) >= settlesWithin
	if m.attempt == nil && !lasts {
		return
	}
	report := s.describe(g)
	if m.attempt == nil {
		report.Remedy, report.Plan = m.obstacle(g, s, verdicts, now)
	}
	if m.attempt == nil && report.GetRemedy() == nil {
		m.attempt, m.plan = begin(g, s, now), report.GetPlan()
		givers := slice.Map(s.givers(), func(n load) string { return n.ID })
		d.Events = append(d.Events, event(g, fsm.EventSessionsRebalancing, givers, 0, report.GetCause()))
	}
	if m.attempt != nil {
		report.Rebalancing, report.Remedy, report.Plan = true, m.attempt.progress(s), m.plan
		d.Steering = append(d.Steering, m.attempt.steering(g, now)...)
	}
	// Without the key, an empty node among many is not worth a note: none of the others is overloaded.
	// An attempt may be even before its last round is over.
	if g.Rebalances && !s.even() || len(report.GetAbove()) > 0 {
		d.Uneven = append(d.Uneven, report)
	}
}

func (m *memory) noteSpread(s spread, now time.Time) {
	if s.uneven() {
		m.unevenSince, m.evenSince = cmp.Or(m.unevenSince, now), time.Time{}
		return
	}
	m.unevenSince, m.evenSince = time.Time{}, cmp.Or(m.evenSince, now)
	if now.Sub(m.evenSince) >= forgottenAfter {
		m.outcome = nil
	}
}

// goOn takes the next step of the attempt, or ends it.
func (m *memory) goOn(g Group, s spread, now time.Time, d *Decision) {
	over, failure := m.attempt.step(g, s, now)
	switch {
	case !over:
	case failure != nil:
		m.end(g, fsm.EventSessionsStopped, failure, d)
		m.outcome = failure
	default:
		m.end(g, fsm.EventSessionsRebalanced, nil, d)
		m.outcome = reasons.New(reasons.EvenedOutOnce)
	}
}

// end ends the attempt, if there is one.
func (m *memory) end(g Group, kind string, why *v1.Reason, d *Decision) {
	if m.attempt != nil {
		d.Events = append(d.Events, event(g, kind, m.attempt.haveEnded(), m.attempt.total.ended, why))
		m.attempt = nil
	}
}

// obstacle returns why no attempt begins for an uneven group, or nil. plan is set if the policy asks for one.
func (m *memory) obstacle(g Group, s spread, verdicts Verdicts, now time.Time) (why *v1.Reason, plan string) {
	waits := reasons.New(reasons.SessionsWait)
	switch fullest := s.nodes[0]; {
	case !g.Rebalances:
		return reasons.New(reasons.SessionsStay, "service", g.Service, "idle", reasons.Flag(g.Idle > 0)), ""
	case g.Hold != nil:
		return reasons.With(waits, g.Hold), ""
	case m.outcome != nil:
		steering := reasons.Flag(m.outcome.GetCode() == reasons.ClientsDoNotMove)
		return reasons.With(reasons.New(reasons.SessionsStopped, "node", fullest.ID, "steering", steering), m.outcome), ""
	case len(s.givers()) == 0:
		return reasons.With(waits, fullest.Keeps), ""
	case now.Sub(m.calmSince) < settlesWithin:
		return reasons.With(waits, reasons.New(reasons.ChangeIsRecent, "duration", reasons.Duration(settlesWithin))), ""
	}
	plan = planID(g, m.calmSince, m.unevenSince)
	switch {
	case g.Policy == v1.Automation_AUTOMATION_OFF:
		return reasons.With(reasons.New(reasons.SessionsWait, "plan", plan), reasons.New(reasons.PolicyOff, "policy", "rebalance")), plan
	case g.Policy != v1.Automation_AUTOMATION_APPROVE:
		return nil, ""
	}
	switch verdicts(plan) {
	case v1.PlanState_PLAN_STATE_APPROVED:
		return nil, plan
	case v1.PlanState_PLAN_STATE_REJECTED:
		return reasons.New(reasons.SessionsRejected, "plan", plan), plan
	}
	return reasons.New(reasons.SessionsNeedPlan, "plan", plan), plan
}

// planID identifies one imbalance. So an approval does not cover the next one.
func planID(g Group, calmSince, unevenSince time.Time) string {
	sum := sha256.Sum256(fmt.Append(nil, g.Group, calmSince.UnixNano(), unevenSince.UnixNano()))
	return hex.EncodeToString(sum[:8])
}

func event(g Group, kind string, nodes []string, ended uint32, why *v1.Reason) *storev1.NoteSessions {
	return &storev1.NoteSessions{Kind: kind, Service: g.Service, Store: g.Store, Nodes: firstNamed(nodes), Ended: ended, Reason: why}
}

func firstNamed[T any](all []T) []T { return all[:min(len(all), mostNamed)] }
