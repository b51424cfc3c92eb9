package check

import (
	"fmt"
	"strings"
	"time"

	"roster/internal/diagnosis"
)

const (
	// firstHold is how long a check must pass after its second failure, before the status is
	// Works again. It doubles with each further failure, up to maxHold. A longer hold
	// would catch few further failures, and the peers carry the node's clients meanwhile.
	firstHold = 10 * time.Second
	maxHold   = 2 * time.Minute
	// flapMemory is the time without a failure after which earlier failures no longer count.
	flapMemory = 15 * time.Minute
)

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

// EndHold makes the check forget its earlier failures, so that its next pass counts at once.
func (c *Check) EndHold() {
	c.endsHold.Store(true)
	if c.State().Held {
		c.Hurry()
	}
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

// hold returns how long the status stays Fails after a failure has ended. It is 0 after a first
// failure, so that the return of a store ends an outage at once.
func (f failures) hold() time.Duration {
	var hold time.Duration
	for i := 0; i < f.Flaps && hold < maxHold; i++ {
		hold = max(2*hold, firstHold)
	}
	return min(hold, maxHold)
}

// applyTo returns s with the number of flaps. During a hold, its status is Fails.
func (f failures) applyTo(s State, now time.Time) State {
	s.Flaps = f.Flaps
	until := f.Ended.Add(f.hold())
	if s.Status == Fails || !now.Before(until) {
		return s
	}
	held := fmt.Errorf("it failed %d times in a short time, so it counts as failed until %s", f.Flaps+1, clock(until))
	if s.Err != nil {
		held = fmt.Errorf("%w; %w", held, s.Err)
	}
	s.Status, s.Held, s.Until, s.Err = Fails, true, until, held
	return s
}

// clock formats a time for an error.
func clock(t time.Time) string { return t.UTC().Format("2006-01-02 15:04:05 UTC") }

// err returns the cause as an error.
func (f failures) err() error {
	cause := strings.TrimPrefix(f.Cause, ErrUnhealthy.Error()+": ")
	return diagnosis.Errorf("%w: %s", ErrUnhealthy, diagnosis.Text{Cause: cause, Fix: f.Fix})
}
