package health

import (
	"slices"

	"roster/internal/unplaced"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// Passes knows which checks have passed in which group. A check that has only ever failed may be wrong.
// It counts against a node once it has passed there, or on another node of the group.
type Passes map[checkOfGroup]bool

type checkOfGroup struct {
	Group
	// config is empty for any config.
	check, config string
}

// FindPasses reads the last reports of all nodes. Those of idle and lost nodes count too: a replacement
// may have no other node to compare with.
func FindPasses(nodes []*v1.Node) Passes {
	all := Passes{}
	for _, n := range unplaced.Without(nodes) {
		if n.GetRenamedTo() != "" {
			continue
		}
		for _, r := range n.GetReports() {
			for i := range signals {
				if name := signals[i].name; passedHere(r, name) {
					g := GroupOf(n, r.GetService())
					all[checkOfGroup{g, name, ""}] = true
					all[checkOfGroup{g, name, Reported(r, name).GetConfig()}] = true
				}
			}
		}
	}
	return all
}

func passedHere(r *v1.ServiceReport, check string) bool {
	if s := Reported(r, check); s != nil {
		return s.GetPassed()
	}
	return check == Works && r.GetCheckFailed() // released agents set it only for a check that has passed before
}

// Complete adds to a new report of a node what its agent cannot know: whether a check that has only
// failed there has passed elsewhere. A service that is sick then is not ready either. Members store the
// result, so all later questions need only the node's own record. passes is rarely called.
func Complete(r *v1.ServiceReport, n *v1.Node, passes func() Passes) {
	for _, s := range r.GetSignals() {
		s.PassedElsewhere = false
	}
	for i := range signals {
		kind := &signals[i]
		if !kind.isCheck() {
			continue
		}
		is := kind.readFrom(subject{report: r})
		if is.value != False || !is.neverPassed {
			continue
		}
		same := checkOfGroup{Group: GroupOf(n, r.GetService()), check: kind.name}
		if own := Reported(r, kind.name); own.GetEdited() {
			same.config = own.GetConfig()
		}
		if !passes()[same] {
			continue
		}
		if Reported(r, kind.name) == nil {
			r.Signals = append(r.Signals, &v1.Signal{Name: kind.name, Value: False, Detail: is.detail})
		}
		Reported(r, kind.name).PassedElsewhere = true
	}
	if len(r.GetSignals()) > 0 && Serves(r) && OfReport(r).Sick {
		r.CheckFailed, r.Unchecked = true, false
		r.Notices = slices.DeleteFunc(r.Notices, func(n *v1.Notice) bool { return n.GetCode() == reasons.CheckNeverPassed })
	}
}

// MayBeRefused reports whether members may take the clients of a service with this report. That
// includes a check that has only ever failed, since it may have passed elsewhere.
func MayBeRefused(r *v1.ServiceReport) bool {
	for i := range signals {
		if kind := &signals[i]; kind.effect >= takesClients && kind.readFrom(subject{report: r}).value == False {
			return true
		}
	}
	return false
}

// NeverPassed reports whether the check of a service fails, and has passed on no node of its group.
func NeverPassed(r *v1.ServiceReport) bool {
	is := readWorks(subject{report: r})
	return is.value == False && is.neverPassed
}
