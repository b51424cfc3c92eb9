package outcome

import (
	"slices"
	"time"
)

const (
	// A service fails once the sessions of failsFrom users or recipients have failed, and none was done in between.
	// One damaged mailbox is no fault of the node. Errors of unknown effect must concern unclearFrom of them.
	failsFrom   = 3
	unclearFrom = 5
	// lastsFor is how long that must go on. A closed node gets no client that could show its recovery, so a shorter
	// fault must not close it. The other parts notice a longer one, and its end, if they can see it at all.
	lastsFor = 10 * time.Second
	// A failure ends after a pause without a failed session. Until a session is done, a single failed one brings
	// it back, and doubles the pause.
	firstPause   = 30 * time.Second
	longestPause = 15 * time.Minute
)

// verdict is what the sessions say about a service. Records have these words.
type verdict string

const (
	// awaits: no session was done since the daemon has loaded its config, or since the last failure.
	awaits  verdict = ""
	serves  verdict = "serves"
	unclear verdict = "unclear"
	fails   verdict = "fails"
)

// standing is the part of a tally that outlives the agent. It is stored as JSON.
type standing struct {
	Verdict verdict `json:",omitzero"`
	// Sign is that of the session that has caused a failure or an unclear verdict.
	Sign string `json:",omitzero"`
	// Pause is that of the last failure since a session was done, or 0.
	Pause time.Duration `json:",omitzero"`
	// EverServed means that a session was done on this node, under any process.
	EverServed bool `json:",omitzero"`
}

// tally judges the sessions of one service.
type tally struct {
	standing
	// failed has the failed sessions since the last one of another ending. undone has all since the last that was done.
	failed, undone streak
	// lastFailed is when a session last failed. lastDone is when the newest one began that was done.
	lastFailed, lastDone time.Time
}

// streak counts some sessions in a row.
type streak struct {
	subjects []string
	since    time.Time
}

// add counts a session, and reports whether the streak has lasted, and concerns enough subjects.
func (s *streak) add(subject string, enough int, now time.Time) bool {
	if len(s.subjects) == 0 {
		s.since = now
	}
	if len(s.subjects) < enough && !slices.Contains(s.subjects, subject) {
		s.subjects = append(s.subjects, subject)
	}
	return len(s.subjects) == enough && now.Sub(s.since) >= lastsFor
}

// add takes a session that has ended.
func (t *tally) add(s Session, now time.Time) {
	if s.Ending == Done {
		if s.Began.After(t.lastDone) {
			t.lastDone = s.Began
		}
		*t = tally{standing: standing{Verdict: serves, EverServed: true}, lastDone: t.lastDone}
		return
	}
	if t.undone.add(s.Subject, unclearFrom, now) && (t.Verdict == awaits || t.Verdict == serves) {
		t.Verdict, t.Sign = unclear, s.Sign
	}
	if s.Ending == Troubled {
		t.failed = streak{}
		return
	}
	t.lastFailed = now
	hasLasted, hasReturned := t.failed.add(s.Subject, failsFrom, now), t.Pause > 0
	if (hasLasted || hasReturned) && t.Verdict != fails {
		t.Verdict, t.Sign = fails, s.Sign
		t.Pause = min(max(2*t.Pause, firstPause), longestPause)
	}
}

// wait ends a failure whose pause is over.
func (t *tally) wait(now time.Time) {
	if t.Verdict == fails && now.Sub(t.lastFailed) >= t.Pause {
		t.pardon()
	}
}

// pardon forgets the sessions that were not done.
func (t *tally) pardon() {
	t.failed, t.undone, t.Sign = streak{}, streak{}, ""
	if t.Verdict != serves {
		t.Verdict = awaits
	}
}

// retry is like pardon, after a repair. A further failure begins with the first pause.
func (t *tally) retry() {
	t.pardon()
	t.Pause = 0
}

// load follows a start or a reload of the daemon. Earlier sessions say nothing about it.
func (t *tally) load() {
	t.retry()
	t.Verdict = awaits
}
