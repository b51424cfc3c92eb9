package decide

import (
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/internal/diagnosis"
	v1 "roster/proto/roster/v1"
)

// The agent repeats a start that has failed. If each attempt were reported as a new start, the failure
// would never last long enough to fail a canary, and its cause would show only between two attempts.
// So a start has failed since its first failed attempt, until the service answers. If its process ends
// right after that answer, the same failure goes on.
//
// The cause may have gone, and a sound start can take a minute. So an attempt that clearly outlasts the
// failed ones is reported as starting. If it fails too, the time of the first failure counts again.

const (
	// outlastsBy is added to twice the time of the longest failed attempt.
	outlastsBy = 2 * time.Second
	// provenAfter is how long a process must live after its first answer. Otherwise its start has failed too.
	provenAfter = 10 * time.Second
)

// WarnStartFailed is the code of the notice that the last attempt to start a daemon has failed.
const WarnStartFailed = "START_FAILED"

// FailedStart has the attempts to start a service's daemon since the last one that has succeeded.
type FailedStart struct {
	// Present is zero between two attempts.
	Present StartAttempt
	// since is when the first attempt failed, or zero. why is the cause of the last failure.
	since time.Time
	why   diagnosis.Text
	// longest is the longest time that an attempt took to fail.
	longest time.Duration
}

// StartAttempt says when an attempt began, and when its service first answered.
type StartAttempt struct{ Began, answered time.Time }

// After returns the attempts after an observation of the daemon.
func (f FailedStart) After(d Daemon, asked Request) FailedStart {
	tries, answered := !f.Present.Began.IsZero(), f.Present.answered
	switch {
	case asked.Wanted != v1.Wanted_WANTED_SERVING:
		return FailedStart{}
	case !answered.IsZero() && d.Now.Sub(answered) >= provenAfter:
		return FailedStart{}
	case d.Unseen:
	case d.Seen.Running && !tries && f.fails():
		f.Present.Began = d.Now // something else has started it, such as systemd
	case !d.Seen.Running && tries:
		if f.since.IsZero() {
			f.since = d.Now
		}
		f.why = diagnosis.Join(Detail(d.Seen), d.Last.Failure())
		if f.why.Cause == "" {
			f.why = diagnosis.Plain("its process has ended during its start")
		}
		f.longest, f.Present = max(f.longest, d.Now.Sub(f.Present.Began)), StartAttempt{}
	}
	return f
}

// fails reports whether an attempt has failed, and the service has not answered since.
func (f FailedStart) fails() bool { return !f.since.IsZero() && f.Present.answered.IsZero() }

// Why returns the cause of the last failure. It is empty once the service answers.
func (f FailedStart) Why() diagnosis.Text {
	if !f.fails() {
		return diagnosis.Text{}
	}
	return f.why
}

// OutlastedAt returns from when the present attempt is reported as starting again.
func (f FailedStart) OutlastedAt() time.Time { return f.Present.Began.Add(2*f.longest + outlastsBy) }

// Amend adds the earlier failures to the next report of the service. It returns the attempts after that report.
func (f FailedStart) Amend(r *v1.ServiceReport, now time.Time) FailedStart {
	switch {
	case r.GetState() == serving && f.Present.answered.IsZero():
		f.Present.answered = now
	case !f.fails():
	case r.GetState() == failing:
		r.ChangeTime = timestamppb.New(f.since)
	case r.GetState() != starting:
	case f.Present.Began.IsZero() || now.Before(f.OutlastedAt()):
		r.State, r.Gone, r.ChangeTime = failing, true, timestamppb.New(f.since)
		r.Detail, r.Diagnosis = f.why.Fields()
	default:
		StartAgain(r, f.why)
	}
	return f
}

// StartAgain makes a report that of a start after a failure.
func StartAgain(r *v1.ServiceReport, why diagnosis.Text) {
	text := EarlierFailure(why)
	r.State, r.Gone, r.ChangeTime, r.RetryTime = starting, false, nil, nil
	r.Detail, r.Diagnosis = text.Fields()
	r.Notices = append(r.Notices, text.Advice(WarnStartFailed))
}

// EarlierFailure says that an attempt has failed, and why.
func EarlierFailure(why diagnosis.Text) diagnosis.Text {
	return diagnosis.Sprintf("the last start of its daemon has failed: %s", why)
}
