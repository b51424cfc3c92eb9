package health

import (
	"slices"

	"roster/internal/diagnosis"
	"roster/internal/node"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// Passes knows which checks have passed in which group. A check that has only ever failed may be wrong.
// It counts against a node once it has passed there, or on another node of the group.
type Passes struct {
	ever map[checkOfGroup]bool
	// running counts the peers whose service runs, and results what they report for each part now.
	running map[Group]int
	results map[checkOfGroup]*partResults
}

type checkOfGroup struct {
	Group
	// config is empty for any config.
	check, config string
}

// partResults counts the peers that try a part, and those of them on which it passes.
type partResults struct{ tried, passing int }

func (p *partResults) add(s *v1.Signal, by int) {
	if s.GetValue() != NotApplicable {
		p.tried += by
	}
	if s.GetValue() == True {
		p.passing += by
	}
}

// FindPasses reads the last reports of all nodes. Those of idle and lost nodes count too: a replacement
// may have no other node to compare with.
func FindPasses(nodes []*v1.Node) Passes {
	all := Passes{map[checkOfGroup]bool{}, map[Group]int{}, map[checkOfGroup]*partResults{}}
	for _, n := range node.WithoutUnplaced(nodes) {
		if n.GetRenamedTo() != "" {
			continue
		}
		for _, r := range n.GetReports() {
			all.add(n, r)
		}
	}
	return all
}

func (p Passes) add(n *v1.Node, r *v1.ServiceReport) {
	g, runs := GroupOf(n, r.GetService()), runsAsPeer(n, r.GetService())
	if runs {
		p.running[g]++
	}
	if passedHere(r, Works) {
		p.ever[checkOfGroup{g, Works, ""}] = true
	}
	for _, s := range r.GetSignals() {
		if s.GetPassed() {
			p.ever[checkOfGroup{g, s.GetName(), ""}] = true
			p.ever[checkOfGroup{g, s.GetName(), s.GetConfig()}] = true
		}
		if runs && node.IsPart(s) {
			entry(p.results, checkOfGroup{g, s.GetName(), ""}).add(s, 1)
		}
	}
}

func runsAsPeer(n *v1.Node, service string) bool {
	return node.Live(n) && isPeer(n, node.Assignment(n, service)) && Runs(node.Report(n, service))
}

func passedHere(r *v1.ServiceReport, check string) bool {
	if s := Reported(r, check); s != nil {
		return s.GetPassed()
	}
	return check == Works && r.GetCheckFailed() && !hasParts(r) // without signals, the flag is only for a check that has passed before
}

// hasPassed reports whether the check of an entry has passed on a node of a group.
func (p Passes) hasPassed(g Group, s *v1.Signal) bool {
	same := checkOfGroup{Group: g, check: s.GetName()}
	if s.GetEdited() {
		same.config = s.GetConfig()
	}
	return p.ever[same]
}

// cannotCompare reports whether a part that fails on a node may fail on most peers, unnoticed. That is so
// if some peers do not try it, as in a rolling upgrade, and it passes on fewer than half of the rest.
func (p Passes) cannotCompare(n *v1.Node, service, part string) bool {
	g := GroupOf(n, service)
	peers, results := p.running[g], partResults{}
	if counted := p.results[checkOfGroup{g, part, ""}]; counted != nil {
		results = *counted
	}
	if runsAsPeer(n, service) { // the counts include its own last report
		peers--
		results.add(Reported(node.Report(n, service), part), -1)
	}
	failing := results.tried - results.passing + 1
	return results.tried < peers && results.passing < failing
}

// Complete adds to a new report of a node what its agent cannot know: how a check that fails there does
// on other nodes. That decides whether the service is sick, and so not ready. Members store the result,
// so all later questions need only the node's own record. passes is rarely called.
func Complete(r *v1.ServiceReport, n *v1.Node, passes func() Passes) {
	g := GroupOf(n, r.GetService())
	if s := checkWithoutSignal(r); s != nil && passes().hasPassed(g, s) {
		r.Signals = append(r.Signals, s)
	}
	for _, s := range r.GetSignals() {
		s.PassedElsewhere, s.Uncompared = false, false
		if s.GetValue() != False || !isCheck(s) {
			continue
		}
		s.PassedElsewhere = !s.GetPassed() && passes().hasPassed(g, s)
		s.Uncompared = node.IsPart(s) && readingOf(s).counts() && passes().cannotCompare(n, r.GetService(), s.GetName())
	}
	if len(r.GetSignals()) > 0 && Runs(r) {
		completeFlags(r)
	}
}

// checkWithoutSignal returns an entry for a check that has never passed, if the report has none. An agent
// leaves its signals out of a heartbeat that would be too large.
func checkWithoutSignal(r *v1.ServiceReport) *v1.Signal {
	if slices.ContainsFunc(r.GetSignals(), node.OfWorks) || !NeverPassed(r) {
		return nil
	}
	return &v1.Signal{Name: Works, Value: False, Detail: healthNotice(r).GetText()}
}

// completeFlags makes the flags of a report agree with its signals.
func completeFlags(r *v1.ServiceReport) {
	uncompared := slices.IndexFunc(r.GetSignals(), (*v1.Signal).GetUncompared)
	if uncompared >= 0 && !worstOfWorks(r).counts() {
		r.CheckFailed, r.CheckFailedLong = false, false
		text := diagnosis.Sprintf("its check fails, and too few other nodes try that part: %s", diagnosis.Detail(r.GetSignals()[uncompared]))
		r.Notices = append(withoutNeverPassed(r.GetNotices()), text.Unknown(v1.Observed_OBSERVED_HEALTH))
	}
	if !r.GetCheckFailed() && OfReport(r).Sick {
		r.CheckFailed, r.Unchecked, r.Notices = true, false, withoutNeverPassed(r.GetNotices())
	}
}

// WarnAddedPart is the code of the notice that a part which may not fit its host has not passed yet.
const WarnAddedPart = "NEW_CHECK_FAILS"

func withoutNeverPassed(all []*v1.Notice) []*v1.Notice {
	return slices.DeleteFunc(all, func(n *v1.Notice) bool {
		return n.GetCode() == reasons.CheckNeverPassed || n.GetCode() == WarnAddedPart
	})
}

// MayBeRefused reports whether members may take the clients of a service with this report. That
// includes a check that has only ever failed, since it may have passed elsewhere.
func MayBeRefused(r *v1.ServiceReport) bool {
	for i := range signals {
		if kind := &signals[i]; kind.effect >= takesClients && kind.readFrom(subject{report: r}).value == False {
			return true
		}
	}
	return len(FailedParts(r)) > 0
}

// NeverPassed reports whether the check of a service fails, and has passed on no node of its group.
func NeverPassed(r *v1.ServiceReport) bool {
	is := readWorks(subject{report: r})
	return is.value == False && is.neverPassed
}
