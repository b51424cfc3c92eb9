// Package health turns reports into health. Agents and members both use it, and no decider reads the
// flags of a report.
//
// A service on a node has signals. The table in signals.go gives each of them a grade, and the worst
// one counts. The nodes that are assigned one service on one store are peers. The rules compare peers,
// so a fault that all of them share closes and moves nothing.
//
//	who is preferred?      Health.Preference
//	who gets clients?      Peers.Refuses
//	may it leave?          Departure.Holds
//	replace it?            Health.Sick
//	did the change work?   Peers.Expected for a canary, and work.go for a maintenance
//	is a loss survived?    Peers.Reliable
//
// [Working] is the plain question whether clients can use a service. [Lost] says when it must be replaced.
// Further files read what a node says about its queues, senders, tasks and users.
//
// Questions about a node have two homes. The answers of this package may change in any version. Those that
// Apply uses, such as whether a service counts for a floor, are frozen in package node.
//
// The package is pure, and must not know placements, moves or who asks. Begin reading at [Of].
package health

import (
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

// The values of a signal.
const (
	NotApplicable = v1.SignalValue_SIGNAL_VALUE_UNSPECIFIED
	True          = v1.SignalValue_SIGNAL_VALUE_TRUE
	NoResult      = v1.SignalValue_SIGNAL_VALUE_UNKNOWN
	False         = v1.SignalValue_SIGNAL_VALUE_FALSE
)

// Health is what follows from the signals of a service on a node.
type Health struct {
	// Grade is the worst grade among the signals.
	Grade Grade
	// Outlook is the grade that the service will probably have while it serves and its node is heard.
	// Starts, drains and restarts of the agent do not change it, so it compares nodes for a choice.
	Outlook Grade
	// Doubtful means that a check or a verifier's test fails that passes on another node, and lowers no grade.
	Doubtful bool
	// Cause names the first signal that has Grade. It is empty if that is good.
	Cause string
	// Sick means that a signal is false which may end sessions and cause a replacement.
	Sick bool
	// MayLoseClients means that a signal is false for which better peers get the new clients.
	MayLoseClients bool
	// CheckPasses means that the grade is good, and that the last check has passed.
	CheckPasses bool
}

// Preference returns the grade that ranks nodes for a start. A doubtful node ranks Unknown at best.
func (h Health) Preference() Grade {
	if h.Doubtful {
		return max(h.Outlook, Unknown)
	}
	return h.Outlook
}

// Of returns the health of a service on a node. The service need not be assigned there.
func Of(n *v1.Node, service string) Health { return subjectOf(n, service).health() }

// OfReport is like Of, for an agent's own report on a service that should serve.
func OfReport(r *v1.ServiceReport) Health {
	return subject{service: r.GetService(), report: r, shouldServe: true}.health()
}

// subject is a service on a node. node is nil if only the report is known.
type subject struct {
	node        *v1.Node
	service     string
	report      *v1.ServiceReport
	shouldServe bool
}

func subjectOf(n *v1.Node, service string) subject {
	return subject{n, service, node.Report(n, service), node.Assignment(n, service).GetWanted() == v1.Wanted_WANTED_SERVING}
}

func (s subject) health() Health {
	h, checked := Health{Grade: Good, Outlook: Good, Doubtful: FailsTest(s.node, s.service)}, false
	for i := range signals {
		kind := &signals[i]
		r := kind.readFrom(s)
		grade := kind.gradeOf(r)
		if grade > h.Grade {
			h.Grade, h.Cause = grade, kind.name
		}
		if !r.temporary {
			h.Outlook = max(h.Outlook, grade)
		}
		if r.counts() {
			h.Sick = h.Sick || kind.effect == replaces
			h.MayLoseClients = h.MayLoseClients || kind.effect >= takesClients
		}
		h.Doubtful = h.Doubtful || r.doubtful
		if r.value == True && kind.isCheck() {
			checked = true
		}
	}
	h.CheckPasses = checked && h.Grade == Good
	return h
}

// Forecast returns the report that a plan expects after a start or a drain. last may be nil.
func Forecast(last *v1.ServiceReport, service string, state v1.ServiceState, since *timestamppb.Timestamp) *v1.ServiceReport {
	r := &v1.ServiceReport{Service: service, State: state, ChangeTime: since, Certificate: last.GetCertificate(), Signals: last.GetSignals()}
	r.StartDuration, r.Unsteady = last.GetStartDuration(), last.GetUnsteady()
	if notice := healthNotice(last); notice != nil {
		r.Notices = []*v1.Notice{notice}
	}
	return r
}
