package report

import (
	"crypto/sha256"
	"encoding/hex"
	"maps"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/internal/health"
	v1 "roster/proto/roster/v1"
)

// Entry is the part of a reported signal that later reports depend on. It is stored as JSON.
type Entry struct {
	Value v1.SignalValue
	Since time.Time
	// EverPassed means that the check has passed on this node, with any config.
	EverPassed bool `json:",omitzero"`
}

// EntryOf returns the entry of a signal.
func EntryOf(s *v1.Signal) Entry {
	return Entry{Value: s.GetValue(), Since: s.GetChangeTime().AsTime(), EverPassed: s.GetPassed() || s.GetEdited()}
}

// signals returns the signals of a report that has its state and its flags.
func (f Facts) signals(r, last *v1.ServiceReport, now time.Time) (all []*v1.Signal) {
	if len(f.Checks.Parts) > 0 {
		all = append(all, f.works(r, last, now))
	}
	if idle := f.IdleCheck; idle.Passed || idle.Value != health.NotApplicable {
		all = append(all, &v1.Signal{
			Name: health.IdleCheck, Value: idle.Value, Detail: idle.Detail,
			Passed: idle.Passed, Edited: idle.Edited, Config: shortHash(idle.Config),
		})
	}
	switch {
	case f.Certificate.Accepted():
		all = append(all, &v1.Signal{Name: health.Certificate, Value: health.True})
	case f.Certificate.Refused():
		all = append(all, &v1.Signal{Name: health.Certificate, Value: health.False})
	}
	for _, name := range slices.Sorted(maps.Keys(f.Signals)) {
		all = append(all, proto.CloneOf(f.Signals[name]))
	}
	for _, s := range all {
		since := now
		if was, has := f.Earlier[s.GetName()]; has && was.Value == s.GetValue() {
			since = was.Since
		}
		s.ChangeTime = timestamppb.New(since)
	}
	return all
}

// bestFirst orders the values of parts. A part that was not tried keeps the whole check from passing.
var bestFirst = []v1.SignalValue{health.True, health.NotApplicable, health.NoResult, health.False}

// works returns the signal of the checks. It has the value of the worst part.
func (f Facts) works(r, last *v1.ServiceReport, now time.Time) *v1.Signal {
	s := &v1.Signal{Name: health.Works, Value: health.True, Passed: true}
	configs, passedEarlier := "", f.Earlier[health.Works].EverPassed
	for _, p := range f.Checks.Parts {
		if value, detail := p.value(); slices.Index(bestFirst, value) > slices.Index(bestFirst, s.GetValue()) {
			s.Value, s.Detail = value, detail
		}
		s.Passed = s.GetPassed() && p.Result.Passed
		passedEarlier = passedEarlier || p.Result.Edited
		configs += p.Result.Config
	}
	s.Config, s.Edited = shortHash(configs), passedEarlier && !s.GetPassed()
	if r.GetCheckFailed() && s.GetValue() != health.False { // for example, a needed daemon does not run
		s.Value, s.Detail = health.False, causeOf(f.Checks.State(now).Err)
	}
	if r.GetState() == serving { // members compare a sick node only with those that serve
		s.KnownFailureTime = f.Checks.knownFailure(health.Reported(last, health.Works).GetKnownFailureTime())
	}
	return s
}

// value returns the value of a part, with its detail. The stop of a sick daemon must not make it look healthy.
func (p Part) value() (v1.SignalValue, string) {
	switch r := p.Result; {
	case r.Value != health.NotApplicable:
		return r.Value, p.prefix() + r.Detail
	case r.Failure != "":
		return health.NoResult, p.prefix() + "its last check failed, and none has passed since: " + r.Failure
	}
	return health.NotApplicable, ""
}

// knownFailure returns the failure time after which all parts have passed. Until they agree, the last one stays.
func (c Checks) knownFailure(last *timestamppb.Timestamp) *timestamppb.Timestamp {
	first := c.Parts[0].KnownFailure
	if first.IsZero() || slices.ContainsFunc(c.Parts, func(p Part) bool { return !p.KnownFailure.Equal(first) }) {
		return last
	}
	return timestamppb.New(first)
}

func shortHash(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:4])
}
