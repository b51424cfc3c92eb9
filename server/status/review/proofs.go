package review

import (
	"cmp"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/internal/diagnosis"
	"roster/internal/evidence"
	"roster/internal/health"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/internal/verify/plan"
	"roster/proto/enum"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server/moment"
)

// learnsWithin is how long a verifier may need to learn that a service is ready.
const learnsWithin = 10 * time.Second

// Proofs decides what each unproven service still needs. It is for one goroutine.
type Proofs struct {
	reports Reports
	now     time.Time
	// testers has the results of testersOf.
	testers map[string][]*v1.Verifier
}

// Proofs returns the decisions for one moment.
func (r Reports) Proofs(now time.Time) Proofs {
	return Proofs{reports: r, now: now, testers: map[string][]*v1.Verifier{}}
}

// NeedsProof reports whether [Proofs.Of] may return anything for a node.
func NeedsProof(n *v1.Node) bool {
	return len(n.GetUnproven()) > 0 || slices.ContainsFunc(n.GetReports(), health.FailsRealClients)
}

// Of returns the next value of Node.unproven. A node whose real clients have failed is unproven too: no check
// shows when that fault ends.
func (p Proofs) Of(n *v1.Node) (all []*v1.Unproven) {
	for _, service := range slices.Sorted(slices.Values(slice.Map(n.GetClaims().GetServices(), (*v1.ServiceClaim).GetName))) {
		u := health.UnprovenOf(n, service)
		if u == nil && health.FailsRealClients(node.Report(n, service)) {
			u = &v1.Unproven{Service: service, ChangeTime: timestamppb.New(p.now)}
		}
		if u == nil {
			continue
		}
		if next, isProven := p.judge(n, u); !isProven {
			all = append(all, next)
		}
	}
	return all
}

// judge returns what an unproven service needs now. A verifier's test comes first. Without one, real clients prove
// the service. If its agent cannot see those either, there is nothing to wait for.
func (p Proofs) judge(n *v1.Node, u *v1.Unproven) (next *v1.Unproven, isProven bool) {
	service, report := u.GetService(), node.Report(n, u.GetService())
	isBeingChanged := u.GetInPlace() && slices.Contains(p.reports.changing, n.GetId())
	if isBeingChanged || health.ReportPredatesWork(n, service) {
		return u, false // only what follows the work counts
	}
	next = &v1.Unproven{Service: service, ChangeTime: u.GetChangeTime(), InPlace: u.GetInPlace()}
	works := health.Working(n, service) && !health.FailsRealClients(report)
	for _, v := range p.awaitedBy(u) {
		result, failure := pending, (*v1.Reason)(nil)
		if works {
			result, failure = p.test(v, n, u)
		}
		switch {
		// The session must also show in the node's own log. Dovecot may have passed it on, under another name.
		case result == passes && !health.AwaitsClients(report):
			return nil, true
		case result == pending:
			next.AwaitsTest, next.Failure = true, cmp.Or(u.GetFailure(), next.GetFailure(), failure)
		}
	}
	switch {
	case next.GetAwaitsTest():
	case node.FailedClients(u):
		next.Failure = u.GetFailure()
	case health.FailsRealClients(report) && isSick(n, service):
		next.Failure = withoutFix(cmp.Or(diagnosis.QuoteDetail(report), health.Why(n, service)))
	}
	return next, works && !next.GetAwaitsTest() && !health.AwaitsClients(report)
}

func isSick(n *v1.Node, service string) bool {
	return evidence.ShouldServe(node.Assignment(n, service)) && health.Of(n, service).Sick
}

// result is what one verifier says about an unproven service.
type result uint8

const (
	// pending: it has not tested the service yet, or the test has failed.
	pending result = iota
	passes
	// outOfReach: it cannot test the service on this node.
	outOfReach
)

// test returns what a verifier has seen of a working service since its change, and why its test has failed.
func (p Proofs) test(v *v1.Verifier, n *v1.Node, u *v1.Unproven) (result, *v1.Reason) {
	service := u.GetService()
	path := evidence.PathOf(v, n.GetId(), service)
	changed := moment.Later(u.GetChangeTime().AsTime(), evidence.StartOf(node.Assignment(n, service)))
	if !v.GetRoundTime().AsTime().After(changed) {
		return pending, nil
	}
	passed, failing := path.GetPassTime(), path
	if p.reports.mustOpenMailbox(v, n, service) {
		passed = path.GetOwnPassTime()
		if lost := lostDeliveries(v); lost != nil && path.GetOwnerNode() == n.GetId() {
			passed, failing = nil, lost // an owner that can be read may still lose new mail
		}
	}
	failsHere := failing.GetFailures() >= evidence.FailuresInARow && !evidence.OwnerFails(v, failing)
	report := node.Report(n, service)
	ready := moment.Later(changed, moment.Later(health.ReadySince(report), health.AwaitsClientsSince(report)))
	knowsItIsReady := v.GetRoundTime().AsTime().Sub(ready) > learnsWithin
	losesMail := failing != path
	switch {
	case passed.AsTime().After(changed):
		return passes, nil
	case failsHere:
		return pending, withoutFix(evidence.AboutPath(reasons.VerifyFails, v, failing.GetLast(), "step", enum.Word(failing.GetLast().GetStep())))
	case !losesMail && knowsItIsReady && wasLeftOut(path.GetLast()):
		return outOfReach, nil
	}
	return pending, nil
}

// wasLeftOut reports whether a round has not tried a service, although its node stayed.
func wasLeftOut(r *v1.VerifyResult) bool {
	return r.GetOutcome() == evidence.Absent || r.GetOutcome() == evidence.NotTried && !wasExcused(r)
}

// lostDeliveries returns a path whose message has not arrived in the last round, if no message has. It may return nil.
func lostDeliveries(v *v1.Verifier) (lost *v1.VerifyPath) {
	for _, path := range v.GetPaths() {
		switch last := path.GetLast(); {
		case plan.Sends(last.GetService()) && last.GetOutcome() == evidence.Passed:
			return nil
		case last.GetOutcome() == evidence.Failed && last.GetStep() == v1.VerifyStep_VERIFY_STEP_ARRIVE:
			lost = path
		}
	}
	return lost
}

// awaitedBy returns the verifiers for which an unproven service waits. After a failed test, it also waits for one that
// is silent or fails everywhere: real clients must not try what is known to be broken.
func (p Proofs) awaitedBy(u *v1.Unproven) []*v1.Verifier {
	if u.GetFailure() == nil || node.FailedClients(u) {
		return p.testersOf(u.GetService())
	}
	return slice.Filter(p.reports.Verifiers, func(v *v1.Verifier) bool { return evidence.AnyPathOf(v, u.GetService(), evidence.HasPassed) })
}

// testersOf returns the verifiers that can prove a service now.
func (p Proofs) testersOf(service string) []*v1.Verifier {
	if _, known := p.testers[service]; !known {
		p.testers[service] = slice.Filter(p.reports.Verifiers, func(v *v1.Verifier) bool {
			return Broken(v, p.now) == nil && evidence.AnyPathOf(v, service, evidence.HasPassed) && !p.failsEverywhere(v, service)
		})
	}
	return p.testers[service]
}

// failsEverywhere reports whether the test of a service passes on no node, and fails on one that is proven. It then
// says nothing about a change.
func (p Proofs) failsEverywhere(v *v1.Verifier, service string) bool {
	passed := func(path *v1.VerifyPath) bool { return path.GetLast().GetOutcome() == evidence.Passed }
	failsOnProven := func(path *v1.VerifyPath) bool {
		n := p.reports.Node(cmp.Or(path.GetOwnerNode(), path.GetLast().GetNode()))
		return path.GetFailures() >= evidence.FailuresInARow && n != nil && health.UnprovenOf(n, service) == nil
	}
	return evidence.AnyPathOf(v, service, failsOnProven) && !evidence.AnyPathOf(v, service, passed)
}

// AwaitsRound reports whether an unproven node waits for a round, and no new way for clients tells the verifiers so.
func (r Reports) AwaitsRound() bool {
	return len(r.trials()) > 0 || slices.ContainsFunc(r.Nodes, func(n *v1.Node) bool {
		return slices.ContainsFunc(n.GetUnproven(), func(u *v1.Unproven) bool {
			return u.GetAwaitsTest() && health.ChangedWhileServing(n, u.GetService())
		})
	})
}

// AnyTests reports whether a verifier works, and has seen a service pass.
func (r Reports) AnyTests(now time.Time) bool {
	return slices.ContainsFunc(r.Verifiers, func(v *v1.Verifier) bool {
		return Broken(v, now) == nil && slices.ContainsFunc(v.GetPaths(), evidence.HasPassed)
	})
}
