package check

import (
	"strings"
	"time"

	"roster/internal/diagnosis"
)

// flapMemory is the time without a failure after which earlier failures no longer count.
const flapMemory = 15 * time.Minute

// failures is the history of a check's failures. It is stored as JSON.
type failures struct {
	// Config is the fingerprint of the check that failed.
	Config string
	// Cause is the first error of the current failure. It is empty if the check does not fail.
	Cause string
	Fix   string `json:",omitzero"`
	// Ended is when the last failure ended.
	Ended time.Time
	// Flaps counts the failures that began within flapMemory after the one before.
	Flaps int
}

// after returns the history after a check that ended now.
func (f failures) after(status Status, err error, now time.Time) failures {
	wasFailing := f.Cause != ""
	recent := now.Sub(f.Ended) < flapMemory
	if !wasFailing && !recent {
		f.Flaps = 0
	}
	switch {
	case status == Fails && !wasFailing:
		f.Cause, f.Fix = diagnosis.Of(err).Cause, diagnosis.Of(err).Fix
		if recent {
			f.Flaps++
		}
	case status != Fails && wasFailing:
		f.Cause, f.Ended = "", now
	}
	return f
}

// err returns the cause as an error.
func (f failures) err() error {
	cause := strings.TrimPrefix(f.Cause, ErrUnhealthy.Error()+": ")
	return diagnosis.Errorf("%w: %s", ErrUnhealthy, diagnosis.Text{Cause: cause, Fix: f.Fix})
}
