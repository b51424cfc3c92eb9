package report

import (
	"errors"
	"fmt"
	"time"

	"roster/agent/health/check"
	"roster/internal/diagnosis"
	"roster/internal/health"
	"roster/internal/health/checkpart"
	v1 "roster/proto/roster/v1"
)

// detailLasts is how long a result keeps its detail while its value stays. The output of a check may
// differ each time, and each new text costs a write on this host and on the members.
const detailLasts = 5 * time.Minute

// noteLasts replaces it for the note on what a part has tried. That changes only with its cause.
const noteLasts = 10 * time.Second

// Result is what the agent knows about one check. It is stored as JSON.
type Result struct {
	// Config is the fingerprint of the check. Passed means that it has passed with this config, and
	// Edited that only an earlier config has.
	Config         string
	Passed, Edited bool
	// Value is not applicable while the check does not run.
	Value      v1.SignalValue
	Detail     string
	Fix        string    `json:",omitzero"`
	DetailTime time.Time `json:",omitzero"`
	// Failure is the detail of the last failure. It is empty if a check has passed since.
	Failure string
	// Full means that the last attempt found no space for mail.
	Full bool `json:",omitzero"`
	// Untried means that the last attempt was not tried, for another reason than a lack of clients.
	Untried bool `json:",omitzero"`
}

func (r Result) text() diagnosis.Text { return diagnosis.Text{Cause: r.Detail, Fix: r.Fix} }

// After returns the result after a check that has ended now.
func (r Result) After(value v1.SignalValue, err error, now time.Time) Result {
	lasts := detailLasts
	if value == health.True || value == health.NotApplicable {
		lasts = noteLasts
	}
	text := textOf(err)
	outdated := text != r.text() && now.Sub(r.DetailTime) >= lasts
	full := errors.Is(err, checkpart.ErrFull)
	untried := errors.Is(err, checkpart.ErrNotTried) && !errors.Is(err, checkpart.ErrAwaitsClients)
	if value != r.Value || full != r.Full || untried != r.Untried || outdated {
		r.Value, r.Detail, r.Fix, r.DetailTime, r.Full, r.Untried = value, text.Cause, text.Fix, now, full, untried
	}
	switch value {
	case health.True:
		r.Passed, r.Edited, r.Failure = true, false, ""
	case health.False:
		r.Failure = r.Detail
	case health.NotApplicable:
		r.Failure = ""
	}
	return r
}

// Ended returns the result of a check that no longer runs.
func (r Result) Ended() Result {
	r.Value, r.Detail, r.Fix, r.DetailTime, r.Full = health.NotApplicable, "", "", time.Time{}, false
	return r
}

// ValueOf returns the value that the state of a check gives its signal.
func ValueOf(s check.State) v1.SignalValue {
	switch {
	case s.Status == check.Fails, isFailure(s.Err):
		return health.False
	case s.Status == check.Works, checkpart.Passed(s.Err):
		return health.True
	case checkpart.Skipped(s.Err):
		return health.NotApplicable
	}
	return health.NoResult
}

// Checks are the checks that count for a service: those of its daemon, and of the daemons that it needs.
type Checks struct {
	Parts []Part
	// Untried has the parts of the default check that never run.
	Untried []checkpart.Part
	// Missing names a needed daemon that does not run, or is empty.
	Missing string
}

// Part is the operator's check of a daemon, or one part of its default check.
type Part struct {
	// Name and Does are those of checkpart.Part. They are empty for the operator's check.
	Name, Does string
	// Added means that it may not fit this host: it came with an upgrade, or failed beside working clients.
	Added bool
	// Needed names its daemon. It is empty for the service's own.
	Needed string
	State  check.State
	Result Result
	// KnownFailure is the failure time that members had sent when its last successful check began, or zero.
	KnownFailure time.Time
}

// prefix is the beginning of each text about the part.
func (p Part) prefix() string {
	if p.Needed == "" {
		return ""
	}
	return "it needs daemon " + p.Needed + ": "
}

// onlyWarns reports whether the part may not fit, and has not passed on this node.
func (p Part) onlyWarns() bool { return p.Added && !p.Result.Passed }

// State returns the worst state among the parts. Without a failure, Began is
// that of the oldest result.
func (c Checks) State(now time.Time) check.State {
	if c.Missing != "" {
		return check.State{Status: check.Fails, Err: fmt.Errorf("it needs daemon %s, which does not run", c.Missing), Began: now}
	}
	var worst check.State
	oldest := now
	for _, p := range c.Parts {
		s := p.State
		if p.onlyWarns() || ValueOf(s) == health.NotApplicable {
			s = check.State{Status: check.Works, Began: s.Began} // it says nothing against the service
		}
		if s.Status == check.Works && checkpart.Passed(s.Err) {
			s.Err = nil
		}
		if s.Err != nil && p.Name != "" {
			s.Err = fmt.Errorf("%s: %w", p.Name, s.Err)
		}
		if s.Err != nil {
			s.Err = fmt.Errorf("%s%w", p.prefix(), s.Err)
		}
		if s.Status == check.Fails {
			return s
		}
		if worst.Err == nil || health.WorseValue(ValueOf(s), ValueOf(worst)) {
			s.SlowerThan = max(s.SlowerThan, worst.SlowerThan)
			worst = s
		}
		if s.Began.Before(oldest) {
			oldest = s.Began
		}
	}
	worst.Began = oldest
	return worst
}
