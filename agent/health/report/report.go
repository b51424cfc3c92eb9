// Package report makes the report of a service from what the agent has found: its probe, its checks,
// its certificate and its other signals. It owns the flags, notices and texts of a report. The package
// is pure, and must not know members, sets or the gate's rules. Begin reading at [Of].
package report

import (
	"cmp"
	"errors"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/agent/decide"
	"roster/agent/health/check"
	"roster/internal/diagnosis"
	"roster/internal/health"
	"roster/internal/health/checkpart"
	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

const (
	stopped  = v1.ServiceState_SERVICE_STATE_STOPPED
	starting = v1.ServiceState_SERVICE_STATE_STARTING
	serving  = v1.ServiceState_SERVICE_STATE_SERVING
	failing  = v1.ServiceState_SERVICE_STATE_FAILING
	draining = v1.ServiceState_SERVICE_STATE_DRAINING
)

// longFailure is when a report gets CheckFailedLong. The agent measures that time itself, since there
// may be no leader meanwhile.
const longFailure = time.Minute

// Facts are all that the report of one service depends on.
type Facts struct {
	// Probed is what the worker found. If Recalled is true, it is from the last agent process.
	Probed   *v1.ServiceReport
	Recalled bool
	// Checks are those that count for the service. AwaitsCheck means that one has not ended since its start.
	Checks      Checks
	AwaitsCheck bool
	// CheckFailedSince is since when its reports have CheckFailed, or zero.
	CheckFailedSince time.Time
	// IdleCheck is the result of its daemon's check while that daemon is stopped.
	IdleCheck   Result
	Certificate v1.Validity
	// Blocks are those of its daemon, and of the daemons that it needs.
	Blocks []Block
	// DrainsSick means that it drains, and that its check still counts.
	DrainsSick bool
	// RefusesClients means that its gate is closed.
	RefusesClients bool
	// Signals has all further signals, by name. They need no time.
	Signals map[string]*v1.Signal
	// Earlier has the last entry of each signal, also from before a restart of the agent.
	Earlier map[string]Entry
	// StartDuration is that of its daemon, or 0.
	StartDuration time.Duration
	// PortTests are its results for the same service on silent nodes.
	PortTests []*v1.PortTest
	// CheckedWork is the last work time after which all its checks have been repeated, or nil.
	CheckedWork *timestamppb.Timestamp
}

// Block says why a daemon must get no clients although it answers. The zero value blocks nothing.
type Block struct {
	Daemon string
	Why    diagnosis.Text
	// Gone is false if the block is a part of the daemon's start.
	Gone bool
}

// Of returns the report that follows from some facts. last is the report before it, or nil.
func Of(f Facts, last *v1.ServiceReport, now time.Time) *v1.ServiceReport {
	r, checked := proto.CloneOf(f.Probed), f.Checks.State(now)
	if r.GetState() == serving {
		addCheck(r, checked, f.AwaitsCheck)
		r.Notices = append(r.Notices, f.Checks.warnings()...)
	}
	for _, b := range f.Blocks {
		addBlock(r, b)
	}
	if f.DrainsSick {
		r.CheckFailed = checked.Status == check.Fails
	}
	if r.GetCheckFailed() && !f.CheckFailedSince.IsZero() {
		r.CheckFailedLong = now.Sub(f.CheckFailedSince) >= longFailure
	}
	if f.StartDuration > 0 {
		r.StartDuration = durationpb.New(f.StartDuration)
	}
	r.Certificate, r.PortTests, r.CheckedWorkTime = f.Certificate, f.PortTests, f.CheckedWork
	r.Unchecked = checked.Began.IsZero() && node.Serves(r) && !health.OfReport(r).MayLoseClients
	r.RefusesClients = f.RefusesClients && r.GetState() != starting
	r.Signals = f.signals(r, last, now)
	finishTexts(r)
	if !f.Recalled {
		r.ChangeTime = changeTime(r, last, now)
	}
	return r
}

// addCheck adds the state of the checks to the report of a service that answers.
func addCheck(r *v1.ServiceReport, is check.State, awaits bool) {
	switch {
	case awaits:
		r.State = starting
		decide.AddDetail(r, diagnosis.Plain("it answers, and waits for its first check"))
	case is.Err != nil:
		decide.AddDetail(r, diagnosis.Sprintf("check: %s", textOf(is.Err)))
		r.CheckFailed = is.Status == check.Fails
		if is.Status != check.Fails && is.Status != check.Works {
			r.Notices = append(r.Notices, UnknownHealth(is.Err))
		}
	case is.SlowerThan > 0:
		text := diagnosis.Sprintf("checks are slow: several took more than %s lately, so clients wait too; fix: look at the load of the store and of this host", is.SlowerThan)
		r.Notices = append(r.Notices, text.Advice(WarnSlow))
	}
}

// textOf returns the text of a check's error, without the words that every failure has.
func textOf(err error) diagnosis.Text {
	text := diagnosis.Of(err)
	for _, kind := range []error{checkpart.ErrNotTried, check.ErrUnhealthy} {
		if errors.Is(err, kind) {
			text.Cause = strings.Replace(text.Cause, kind.Error()+": ", "", 1)
		}
	}
	return text
}

// addBlock keeps a service that accepts connections from being ready.
func addBlock(r *v1.ServiceReport, b Block) {
	hangs := r.GetState() == failing && !r.GetGone()
	if r.GetState() != serving && !hangs {
		return
	}
	r.State, r.Gone, r.CheckFailed = starting, b.Gone, false
	r.Detail, r.Diagnosis = diagnosis.Sprintf("daemon %s: %s", b.Daemon, b.Why).Fields()
	if b.Gone {
		r.State = failing
	}
}

// changeTime returns since when a service has its state.
func changeTime(r, last *v1.ServiceReport, now time.Time) *timestamppb.Timestamp {
	if last.GetChangeTime() != nil && last.GetState() == r.GetState() {
		return last.GetChangeTime()
	}
	return cmp.Or(r.GetChangeTime(), timestamppb.New(now))
}

// Differs reports whether two reports differ in more than their counts and times.
func Differs(a, b *v1.ServiceReport) bool {
	return !a.SameState(b) || a.GetDetail() != b.GetDetail() || len(a.GetNotices()) != len(b.GetNotices())
}
