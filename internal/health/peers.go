package health

import (
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

// Peers counts the health of all groups in one state of a cluster. It never changes.
type Peers struct {
	groups map[Group]*tally
	// reach has the services of silent nodes whose ports were tested.
	reach map[serviceOn]Reach
}

// tally counts the peers of one group.
type tally struct {
	// ready counts the nodes that count for floors, and sick those that listen and are not ready.
	ready, sick int
	// lostSick counts those of the sick ones that were ready. A start that never worked is not
	// among them, and neither is a restart that Roster has ordered.
	lostSick int
	// slots counts the peers that are no stand-ins, whatever their health.
	slots int
	// steady counts the ready nodes that are not unsteady. tooFew is the largest number of them with which a
	// peer has failed.
	steady, tooFew int
	// resting counts the ready nodes that are unsteady, and whose gate is closed.
	resting int
	// needNoTest counts the steady nodes that await no verifier's test, and proven those that have done a client's work.
	needNoTest, proven int
	// answering counts the nodes for which Peers.StillServes holds.
	answering int
	// valid and expired count the ready nodes whose certificates clients accept and refuse.
	valid, expired int
	// validBeside counts the valid ones again, by their number of certificates that were never valid.
	validBeside [node.MaxCertificates + 1]int
	// grades counts the ready nodes by subject.dependable.
	grades byGrade
	// failedChecks counts the sick nodes that answer. The last of them failed at lastFailure.
	failedChecks int
	lastFailure  time.Time
	// unclear counts the ready nodes with a check that has lost its result.
	unclear int
	// passedAfter has the checks and parts that ready nodes try, by the name of their signal. On one of
	// these nodes, an attempt has passed that began after the failure at this time.
	passedAfter map[string]time.Time
}

// byGrade has a number of nodes for each grade.
type byGrade [Gone + 1]int

// atLeast returns the number of nodes with a grade or a better one.
func (b byGrade) atLeast(grade Grade) (sum int) {
	for _, count := range b[:grade+1] {
		sum += count
	}
	return sum
}

// best returns the best grade that a node has, or Gone.
func (b byGrade) best() Grade {
	for grade := Good; grade < Gone; grade++ {
		if b[grade] > 0 {
			return grade
		}
	}
	return Gone
}

// Count returns the peers among some nodes.
func Count(nodes []*v1.Node) Peers {
	p := Peers{groups: map[Group]*tally{}, reach: reachOf(nodes)}
	for _, n := range nodes {
		for _, a := range n.GetAssignments() {
			if isPeer(n, a) {
				p.add(n, a)
			}
			if r := node.Report(n, a.GetService()); r.GetCheckFailed() && node.Live(n) {
				t := p.at(GroupOf(n, a.GetService()))
				t.lastFailure = later(t.lastFailure, FailsSince(a))
			}
		}
	}
	return p
}

// add counts a peer. What other nodes find at the ports of a silent one outranks its last report.
func (p Peers) add(n *v1.Node, a *v1.Assignment) {
	t := p.at(GroupOf(n, a.GetService()))
	if !a.GetStandIn() {
		t.slots++
	}
	switch {
	case p.Reach(n, a.GetService()) == Unreached:
	case p.StillServes(n, a.GetService()):
		t.answering++
	default:
		t.add(n, a, 1)
	}
}

// CountOnce returns a function that calls Count when it is first needed. It is for one goroutine.
func CountOnce(nodes []*v1.Node) func() Peers {
	var p Peers
	return func() Peers {
		if p.groups == nil {
			p = Count(nodes)
		}
		return p
	}
}

// at returns the tally of a group, for a change.
func (p Peers) at(g Group) *tally { return entry(p.groups, g) }

func (p Peers) of(n *v1.Node, service string) tally {
	if t := p.groups[GroupOf(n, service)]; t != nil {
		return *t
	}
	return tally{}
}

// add counts a peer. With by = -1, it takes the counts back.
func (t *tally) add(n *v1.Node, a *v1.Assignment, by int) {
	s := subject{n, a.GetService(), node.Report(n, a.GetService()), true}
	if ReportsNoRoom(n, a.GetService()) {
		t.tooFew = max(t.tooFew, int(s.report.GetTooFewNodes()))
	}
	if node.Live(n) && node.Serves(s.report) {
		t.addReady(s, by)
		return
	}
	if node.Live(n) && s.listens() {
		t.sick += by
		if a.GetUnreadyTime() != nil && !restarts(n, a) {
			t.lostSick += by
		}
		if node.CheckFailed(s.report) {
			t.failedChecks += by
		}
	}
}

func (t *tally) addReady(s subject, by int) {
	t.ready += by
	t.grades[s.dependable()] += by
	if !s.report.GetUnsteady() {
		t.steady += by
	} else if s.report.GetRefusesClients() {
		t.resting += by
	}
	t.addProof(s, by)
	if slices.ContainsFunc(s.report.GetSignals(), lostItsResult) {
		t.unclear += by
	}
	switch readCertificate(s).value {
	case True:
		t.valid += by
		t.validBeside[min(node.BadCertificatesOf(s.node, s.service).NeverValid, node.MaxCertificates)] += by
	case False:
		t.expired += by
	}
	for _, check := range s.report.GetSignals() {
		if !node.OfWorks(check) || check.GetValue() == NotApplicable {
			continue
		}
		if t.passedAfter == nil {
			t.passedAfter = map[string]time.Time{}
		}
		t.passedAfter[check.GetName()] = later(t.passedAfter[check.GetName()], check.GetKnownFailureTime())
	}
}

func later(a time.Time, b *timestamppb.Timestamp) time.Time {
	if b != nil && b.AsTime().After(a) {
		return b.AsTime()
	}
	return a
}

// restarts reports whether a service is not ready only because a move restarts its daemon.
func restarts(n *v1.Node, a *v1.Assignment) bool {
	starts := node.Live(n) && node.Report(n, a.GetService()).GetState() == v1.ServiceState_SERVICE_STATE_STARTING
	return starts && a.GetRestartTime() != nil && !a.GetRestartTime().AsTime().Before(a.GetUnreadyTime().AsTime())
}

// Expected returns the grade that a new service on a node must reach: that of its best ready peer.
// Without one, it is Gone, which every grade reaches.
func (p Peers) Expected(n *v1.Node, service string) Grade { return p.of(n, service).grades.best() }

// Reliable reports whether a service on a node would make up for the loss of its best peer. n may be
// from a forecast.
func (p Peers) Reliable(n *v1.Node, service string) bool {
	return subjectOf(n, service).dependable() <= p.Expected(n, service)
}

// dependable is the outlook, or unknown while the node's heartbeats are late.
func (s subject) dependable() Grade {
	if readHeard(s).value != True {
		return max(s.health().Outlook, Unknown)
	}
	return s.health().Outlook
}
