package report

import (
	"crypto/sha256"
	"encoding/hex"
	"maps"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/internal/diagnosis"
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
	all = f.checkSignals(r, last, now)
	if idle := f.IdleCheck; idle.Passed || idle.Value != health.NotApplicable {
		s := newSignal(health.IdleCheck, idle.Value, idle.text())
		s.Passed, s.Edited, s.Config = idle.Passed, idle.Edited, shortHash(idle.Config)
		all = append(all, s)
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

func newSignal(name string, value v1.SignalValue, detail diagnosis.Text) *v1.Signal {
	s := &v1.Signal{Name: name, Value: value}
	s.Detail, s.Diagnosis = detail.Fields()
	return s
}

func shortHash(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:4])
}
