package report

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/agent/health/check"
	"roster/internal/diagnosis"
	"roster/internal/health"
	"roster/internal/health/checkpart"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// checkSignals returns the signals of the checks. Parts of several daemons that have one name share a signal.
func (f Facts) checkSignals(r, last *v1.ServiceReport, now time.Time) (all []*v1.Signal) {
	names := slice.Map(f.Checks.Parts, func(p Part) string { return p.Name })
	slices.Sort(names)
	names = slices.Compact(names)
	for _, name := range names {
		parts := slice.Filter(f.Checks.Parts, func(p Part) bool { return p.Name == name })
		s := f.worstOf(health.PartSignal(name), parts)
		if r.GetState() == serving { // members compare a sick node only with those that serve
			s.KnownFailureTime = knownFailure(parts, health.Reported(last, s.GetName()).GetKnownFailureTime())
		}
		all = append(all, s)
	}
	if r.GetCheckFailed() && len(all) > 0 {
		all = f.withCause(all, now)
	}
	for _, p := range f.Checks.Untried {
		if !slices.Contains(names, p.Name) {
			all = append(all, &v1.Signal{Name: health.PartSignal(p.Name), Detail: p.Does})
		}
	}
	if i := slices.IndexFunc(f.Checks.Parts, func(p Part) bool { return p.Result.Full && p.Needed == "" }); i >= 0 {
		all = append(all, newSignal(health.Space, health.False, f.Checks.Parts[i].Result.text()))
	}
	return all
}

// worstOf returns a signal with the value of the worst among some parts.
func (f Facts) worstOf(name string, parts []Part) *v1.Signal {
	s := newSignal(name, health.True, cmp.Or(parts[0].Result.text(), diagnosis.Plain(parts[0].Does)))
	s.Passed = true
	configs, passedEarlier := "", f.Earlier[name].EverPassed
	for _, p := range parts {
		if value, detail := p.value(); health.WorseValue(value, s.GetValue()) {
			s.Value = value
			s.Detail, s.Diagnosis = detail.Fields()
		}
		s.Passed = s.GetPassed() && p.Result.Passed
		s.Added = s.GetAdded() || p.onlyWarns()
		passedEarlier = passedEarlier || p.Result.Edited
		configs += p.Result.Config
	}
	s.Config, s.Edited = shortHash(configs), passedEarlier && !s.GetPassed()
	if parts[0].Name == checkpart.Clients && parts[0].Result.Untried {
		s.Config = "" // see health.AwaitsClients
	}
	return s
}

// withCause makes the signal works false if the service is sick for a reason that no part shows. For
// example, a needed daemon does not run.
func (f Facts) withCause(all []*v1.Signal, now time.Time) []*v1.Signal {
	if f.Checks.Missing == "" && slices.ContainsFunc(all, func(s *v1.Signal) bool { return s.GetValue() == health.False }) {
		return all
	}
	if all[0].GetName() != health.Works {
		all = slices.Insert(all, 0, &v1.Signal{Name: health.Works, Passed: true})
	}
	all[0].Value = health.False
	all[0].Detail, all[0].Diagnosis = textOf(f.Checks.State(now).Err).Fields()
	return all
}

// value returns the value of a part, with its detail. The stop of a sick daemon must not make it look healthy.
func (p Part) value() (v1.SignalValue, diagnosis.Text) {
	switch r := p.Result; {
	case r.Value != health.NotApplicable, r.Detail != "":
		return r.Value, diagnosis.Text{Cause: p.prefix() + r.Detail, Fix: r.Fix}
	case r.Failure != "":
		return health.NoResult, diagnosis.Plain(p.prefix() + "its last check failed, and none has passed since: " + r.Failure)
	}
	return health.NotApplicable, diagnosis.Text{}
}

// knownFailure returns the failure time after which all parts have passed. Until they agree, the last one stays.
func knownFailure(parts []Part, last *timestamppb.Timestamp) *timestamppb.Timestamp {
	first := parts[0].KnownFailure
	if first.IsZero() || slices.ContainsFunc(parts, func(p Part) bool { return !p.KnownFailure.Equal(first) }) {
		return last
	}
	return timestamppb.New(first)
}

// warnings returns a notice for each part that may not fit, and does not pass.
func (c Checks) warnings() (all []*v1.Notice) {
	for _, p := range c.Parts {
		if p.onlyWarns() && p.Result.Value != health.NotApplicable {
			text := diagnosis.Sprintf("the part %s of its check has never passed: %s%s; "+
				"fix: run `roster agent check` on the host; if clients work, write `parts: {%s: false}` under `check`",
				p.Name, p.prefix(), p.Result.text(), p.Name)
			all = append(all, text.Advice(health.WarnAddedPart))
		}
	}
	return all
}

// OfAttempt returns the result of one attempt of a part, as `roster agent check` shows it.
func OfAttempt(p checkpart.Part, err error) *v1.Signal {
	switch {
	case err == nil:
		return &v1.Signal{Name: p.Name, Value: health.True, Detail: p.Does}
	case errors.Is(err, checkpart.ErrFull):
		return newSignal(p.Name, health.False, textOf(err))
	}
	return newSignal(p.Name, ValueOf(check.State{Err: err}), textOf(err))
}
