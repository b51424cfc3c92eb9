package health

import (
	"slices"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

// The names of the signals.
const (
	// Heard: the members hear the node's agent.
	Heard = "heard"
	// Listens: the service has started, and its ports accept connections.
	Listens = "listens"
	// Answers: its probe passes.
	Answers = "answers"
	// Works: the check of its daemon passes.
	Works = node.Works
	// Steady: it has not failed or hung again and again.
	Steady = "steady"
	// IdleCheck: that check passes while the daemon is stopped. Many checks cannot do that.
	IdleCheck = "idle-check"
	// Space: the store of its mailboxes has space for new mail.
	Space = "space"
	// Certificate: clients accept its certificate.
	Certificate = "certificate"
	// Sender: receivers accept mail from its node.
	Sender = "sender"
	// Guard: its Dovecot opens only its own users.
	Guard = "guard"
)

// signals is the table of all signals. One that is true or does not apply has the grade good, and one
// without a result has the grade unknown. docs/reference/health.md shows this table.
var signals = []signal{
	{name: Heard, ifFalse: Gone, read: readHeard},
	{name: Listens, ifFalse: Gone, read: readListens},
	{name: Answers, ifFalse: Impaired, effect: replaces, read: readAnswers},
	{name: Works, ifFalse: Impaired, ifNeverPassed: Unknown, effect: replaces, read: readWorks},
	{name: Steady, ifFalse: Unsteady, effect: takesClients, read: readSteady},
	{name: IdleCheck, ifFalse: Impaired, ifNeverPassed: Good, read: readIdleCheck},
	{name: Space, ifFalse: Impaired},
	{name: Certificate, ifFalse: Impaired, effect: takesClients, read: readCertificate},
	{name: Sender, ifFalse: Impaired, read: readSender},
	{name: Guard, ifFalse: Impaired, read: readGuard},
}

// signal is a row of the table.
type signal struct {
	name    string
	ifFalse Grade
	// ifNeverPassed is set for a check. It replaces ifFalse while the check has passed on no node of the
	// group, since the check itself may be wrong.
	ifNeverPassed Grade
	effect        effect
	// read derives the signal from the report. If it is nil, the signal is the entry with this name in
	// ServiceReport.signals.
	read func(subject) reading
}

// effect says what a false signal may do to a service that answers. Each includes those before it.
type effect uint8

const (
	_ effect = iota // it only lowers the grade
	takesClients
	replaces // and ends sessions
)

// reading is the value of a signal for one subject.
type reading struct {
	value  v1.SignalValue
	since  *timestamppb.Timestamp
	detail string
	// parts are those of detail, or nil.
	parts *v1.Diagnosis
	// neverPassed means that the check has passed neither on this node nor on another of its group.
	neverPassed bool
	// doubtful means that a failure does not count, although the check passes on another node.
	doubtful bool
	// temporary means that the value says nothing about Health.Outlook.
	temporary bool
}

// counts reports whether the reading is a failure that counts against the node.
func (r reading) counts() bool { return r.value == False && !r.neverPassed }

func (k *signal) isCheck() bool { return k.ifNeverPassed != noGrade }

// isCheck reports whether an entry of a report is a check, or a part of one.
func isCheck(s *v1.Signal) bool {
	isItsCheck := func(k signal) bool { return k.name == s.GetName() && k.isCheck() }
	return node.IsPart(s) || slices.ContainsFunc(signals, isItsCheck)
}

func (k *signal) readFrom(s subject) reading {
	if k.read != nil {
		return k.read(s)
	}
	r := readingOf(Reported(s.report, k.name))
	r.neverPassed = r.neverPassed && k.isCheck()
	return r
}

func (k *signal) gradeOf(r reading) Grade {
	switch {
	case r.value == NotApplicable, r.value == True:
		return Good
	case r.neverPassed:
		return k.ifNeverPassed
	case r.value == False:
		return k.ifFalse
	}
	return Unknown
}

// Reported returns the entry of a signal in a report, or nil.
func Reported(r *v1.ServiceReport, name string) *v1.Signal {
	for _, s := range r.GetSignals() {
		if s.GetName() == name {
			return s
		}
	}
	return nil
}

func readingOf(s *v1.Signal) reading {
	if s == nil {
		return reading{}
	}
	return reading{
		value: s.GetValue(), since: s.GetChangeTime(), detail: s.GetDetail(), parts: s.GetDiagnosis(),
		neverPassed: !s.GetPassed() && !s.GetPassedElsewhere(),
	}
}
