package decide

import (
	"slices"
	"time"
)

// The agent runs the operator's check command on a stopped daemon. Some commands then start that daemon.
// A process that such a run has started is a stray. This file tells it from one that the operator has started.

const (
	// lateStartWithin is how long after the first run a start may still be its work.
	lateStartWithin = 10 * time.Second
	// quickStartWithin is how long a start may take that only its time connects with a run. Otherwise a
	// slow command would be blamed for many starts by the operator.
	quickStartWithin = 2 * time.Second
	// timeError is how exactly the agent knows when a process began.
	timeError = 100 * time.Millisecond
	// restartWithin is how long no command runs after somebody else has stopped the daemon. That may be
	// the first half of a restart.
	restartWithin = 10 * time.Second
)

// IdleRuns is what the agent knows about the runs of one command on its stopped daemon. It is stored as JSON.
type IdleRuns struct {
	// Command is the fingerprint of the command.
	Command string
	// First is the first run since the daemon stopped. Later is the newest run after that.
	First Run `json:",omitzero"`
	Later Run `json:"-"`
	// Cleared means that the daemon stayed stopped after some first run. Suspected means that it started
	// soon after the last one.
	Cleared, Suspected bool `json:",omitzero"`
	// StartsDaemon means that the command has started the daemon, so it must not run again.
	StartsDaemon bool `json:",omitzero"`
	// Stray means that the present process, with StrayPID, is one.
	Stray    bool  `json:",omitzero"`
	StrayPID int64 `json:",omitzero"`

	// NotBefore is the earliest time for the next run.
	NotBefore time.Time `json:"-"`
	// stoppedAt is when the daemon was last seen stopped. ran is true if it was last seen running.
	stoppedAt time.Time
	ran       bool
}

// Run is one run of the command. Ended is zero until it has ended.
type Run struct {
	Began, Ended time.Time
	// LeftProcess means that a process of the command was still alive at its end.
	LeftProcess bool `json:",omitzero"`
}

// Start is what the host shows about the start of a process.
type Start struct {
	// Time is zero if it is unknown.
	Time   time.Time
	Origin Origin
}

// Origin is what the environment of a process says about who started it.
type Origin uint8

// Origins.
const (
	// UnknownOrigin is that of a process that systemd has started, for example.
	UnknownOrigin Origin = iota
	// FromCheck means that it has inherited the environment of a check that must change nothing.
	FromCheck
	// FromShell means that it has inherited the environment of somebody's shell.
	FromShell
	// FromBoot is like UnknownOrigin, in the first minutes after a boot. Enabled units start then.
	FromBoot
)

// Stored returns the fields that outlive the agent's process.
func (r IdleRuns) Stored() IdleRuns {
	r.Later, r.NotBefore, r.stoppedAt, r.ran = Run{}, time.Time{}, time.Time{}, false
	return r
}

// WithRun returns the record after a run has begun.
func (r IdleRuns) WithRun(run Run) IdleRuns {
	if r.First.Began.IsZero() {
		r.First = run
	} else {
		r.Later = run
	}
	return r
}

// WithEnd returns the record after a run has ended. A run that was judged meanwhile stays out of it.
func (r IdleRuns) WithEnd(run Run) IdleRuns {
	if r.First.Began.Equal(run.Began) {
		r.First = run
	} else if r.Later.Began.Equal(run.Began) {
		r.Later = run
	}
	return r
}

// WithoutRuns returns the record after a start that is not the work of the command.
func (r IdleRuns) WithoutRuns() IdleRuns {
	r.First, r.Later, r.Stray, r.StrayPID = Run{}, Run{}, false, 0
	return r
}

// AwaitsStart reports whether the first run may still start the daemon.
func (r IdleRuns) AwaitsStart(now time.Time) bool {
	return !r.First.Began.IsZero() && now.Before(r.First.end(now).Add(lateStartWithin))
}

// After returns the record after an observation. start describes its process, and is rarely called.
func (r IdleRuns) After(d Daemon, start func() Start) IdleRuns {
	if d.Unseen {
		return r
	}
	if !d.Seen.Running && !d.Seen.Adoptable && !d.answersPastDriver() {
		return r.afterStopped(d)
	}
	samePID := r.StrayPID == d.Seen.PID || r.StrayPID == 0 || d.Seen.PID == 0
	startedByAgent := d.Seen.Running && d.Last.Want.Runs() && !d.Need.CannotStop
	switch {
	case r.Stray && samePID:
	case startedByAgent, r.ran && !r.Stray:
		r = r.WithoutRuns()
	default:
		r = r.afterStart(d, start())
	}
	if d.Goal.TakesOver() {
		r = r.WithoutRuns() // the daemon is assigned, so it does not matter who started it
	}
	r.ran = true
	return r
}

// answersPastDriver reports whether a process that the driver does not find answers at the daemon's ports.
// The agent cannot stop it, but it can still tell that the command has started it.
func (d Daemon) answersPastDriver() bool {
	return !d.Last.Want.Runs() && slices.ContainsFunc(d.Services, func(s Service) bool {
		return len(s.Claim.GetEndpoints()) > 0 && s.State == serving
	})
}

func (r IdleRuns) afterStopped(d Daemon) IdleRuns {
	stoppedByAgent := d.Last.Want != nil && !d.Last.Want.Runs() && !d.Unmanaged
	if r.ran && !stoppedByAgent {
		r.NotBefore = d.Now.Add(restartWithin)
	}
	if !r.First.Began.IsZero() && !r.AwaitsStart(d.Now) {
		r.Cleared, r.Suspected = true, false
	}
	r.Stray, r.StrayPID, r.stoppedAt, r.ran = false, 0, d.Now, false
	return r
}

// afterStart decides whether a new process is a stray.
func (r IdleRuns) afterStart(d Daemon, s Start) IdleRuns {
	began, mayBeCheck := r.timeOf(s, d.Now), s.Origin != FromShell
	switch {
	case s.Origin == FromCheck && !d.Seen.Running:
	case r.First.beginning(d.Now).meets(began):
	case mayBeCheck && (r.First.whole(d.Now).meets(began) || r.Later.beginning(d.Now).meets(began)):
	case mayBeCheck && r.First.afterwards(d.Now).meets(began):
		// The operator may have started it. Without further evidence, the command gets a second try if
		// it was harmless before, if the agent controls this process anyway, or during a boot.
		hasEvidence := r.First.LeftProcess || r.Suspected || s.Origin == FromCheck
		if !hasEvidence && (r.Cleared || d.Seen.Running || s.Origin == FromBoot) {
			r.Suspected = true
			return r.WithoutRuns()
		}
	default:
		return r.WithoutRuns()
	}
	// Without a run, the process is from an earlier command.
	r.StartsDaemon = r.StartsDaemon || !r.First.Began.IsZero()
	r.Stray, r.StrayPID = true, d.Seen.PID
	r.First, r.Later = r.Later, Run{} // a later run may still start the daemon again
	return r
}

// timeOf returns when a new process may have begun.
func (r IdleRuns) timeOf(s Start, now time.Time) span {
	switch {
	case !s.Time.IsZero():
		return span{s.Time.Add(-timeError), s.Time.Add(timeError)}
	case r.stoppedAt.IsZero(): // no agent has looked for some time
		return span{now, now}
	}
	return span{r.stoppedAt.Add(time.Nanosecond), now}
}

// span is a range of time. Its zero value meets no other.
type span struct{ from, to time.Time }

func (s span) meets(other span) bool {
	return !s.from.IsZero() && !s.from.After(other.to) && !other.from.After(s.to)
}

func (r Run) end(now time.Time) time.Time {
	if r.Ended.IsZero() {
		return now
	}
	return r.Ended
}

func (r Run) whole(now time.Time) span { return span{r.Began, r.end(now)} }

func (r Run) beginning(now time.Time) span {
	return span{r.Began, r.Began.Add(min(r.end(now).Sub(r.Began), quickStartWithin))}
}

func (r Run) afterwards(now time.Time) span { return span{r.Began, r.end(now).Add(lateStartWithin)} }

// StopsStray reports whether the daemon's process is a stray that the agent may stop.
func (d Daemon) StopsStray() bool {
	found := d.Seen.Running || d.Seen.Adoptable
	return d.Stray && found && d.Goal.Known && !slices.ContainsFunc(d.Services, func(s Service) bool {
		return s.Asked.Blocked.Forbids(s.Asked.Wanted) || s.Claim.GetNeverStop()
	})
}
