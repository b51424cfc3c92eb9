package report

import (
	"fmt"
	"time"

	"roster/agent/check"
	"roster/internal/health"
	v1 "roster/proto/roster/v1"
)

// detailLasts is how long a result keeps its detail while its value stays. The output of a check may
// differ each time, and each new text costs a write on this host and on the members.
const detailLasts = 5 * time.Minute

// Result is what the agent knows about one check. It is stored as JSON.
type Result struct {
	// Config is the fingerprint of the check. Passed means that it has passed with this config, and
	// Edited that only an earlier config has.
	Config         string
	Passed, Edited bool
	// Value is not applicable while the check does not run.
	Value      v1.SignalValue
	Detail     string
	DetailTime time.Time `json:",omitzero"`
	// Failure is the detail of the last failure. It is empty if a check has passed since.
	Failure string
}

// After returns the result after a check that has ended now.
func (r Result) After(value v1.SignalValue, err error, now time.Time) Result {
	outdated := causeOf(err) != r.Detail && now.Sub(r.DetailTime) >= detailLasts
	if value != r.Value || outdated {
		r.Value, r.Detail, r.DetailTime = value, causeOf(err), now
	}
	switch value {
	case health.True:
		r.Passed, r.Edited, r.Failure = true, false, ""
	case health.False:
		r.Failure = r.Detail
	}
	return r
}

// Ended returns the result of a check that no longer runs.
func (r Result) Ended() Result {
	r.Value, r.Detail, r.DetailTime = health.NotApplicable, "", time.Time{}
	return r
}

// ValueOf returns the value that the state of a check gives its signal.
func ValueOf(s check.State) v1.SignalValue {
	switch {
	case s.Status == check.Fails, isFailure(s.Err):
		return health.False
	case s.Status == check.Works, s.Err == nil:
		return health.True
	}
	return health.NoResult
}

// Checks are the checks that count for a service: that of its daemon, and those of the daemons that it needs.
type Checks struct {
	Parts []Part
	// Missing names a needed daemon that does not run, or is empty.
	Missing string
}

// Part is the check of one daemon.
type Part struct {
	// Needed names that daemon. It is empty for the service's own.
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

// State returns the worst state among the parts. Unless it is a failure, Began is that of the oldest result.
func (c Checks) State(now time.Time) check.State {
	if c.Missing != "" {
		return check.State{Status: check.Fails, Err: fmt.Errorf("it needs daemon %s, which does not run", c.Missing), Began: now}
	}
	worst, oldest := check.State{}, now
	for _, p := range c.Parts {
		s := p.State
		if s.Err != nil {
			s.Err = fmt.Errorf("%s%w", p.prefix(), s.Err)
		}
		if s.Status == check.Fails {
			return s
		}
		if worst.Err == nil {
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
