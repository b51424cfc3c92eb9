// Package reach records which members can reach which others at their API addresses. A
// member that sends messages may still be unreachable for others.
//
// It keeps the reports of all members, and evaluates them. It makes no connections and
// has no clock. A Table is safe for concurrent use.
package reach

import (
	"sync"
	"time"
)

// reportLasts is how long a report counts. Members report every second. A member that
// stopped reporting no longer counts.
const reportLasts = 5 * time.Second

// awayAfter is the pause between two reports of a member after which it counts as having
// been away, for example because it restarted.
const awayAfter = 2500 * time.Millisecond

// Table has the newest report of each member.
type Table struct {
	mu      sync.Mutex
	reports map[string]report
	// back has the time at which a member that was away reported again. The others then
	// need a moment to connect to it.
	back map[string]time.Time
}

type report struct {
	at time.Time
	// unreached are the members that the reporter cannot reach, with the time since when.
	unreached map[string]time.Time
}

// NewTable returns a table without reports.
func NewTable() *Table { return &Table{reports: map[string]report{}, back: map[string]time.Time{}} }

// Tried records which members a member has just tried to reach, and with what result.
func (t *Table) Tried(by string, reached map[string]bool, now time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	before := t.reports[by].unreached
	unreached := map[string]time.Time{}
	for member, ok := range reached {
		if ok {
			continue
		}
		unreached[member] = now
		if since, known := before[member]; known {
			unreached[member] = since
		}
	}
	t.reports[by] = report{at: now, unreached: unreached}
}

// Reported records the report of another member: which members it cannot reach, and for how
// long.
func (t *Table) Reported(by string, unreached map[string]time.Duration, now time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	since := map[string]time.Time{}
	for member, lasting := range unreached {
		since[member] = now.Add(-lasting)
	}
	if now.Sub(t.reports[by].at) > awayAfter {
		t.back[by] = now
	}
	t.reports[by] = report{at: now, unreached: since}
}

// Of returns the report of one member: which members it cannot reach, and for how long.
func (t *Table) Of(by string, now time.Time) map[string]time.Duration {
	t.mu.Lock()
	defer t.mu.Unlock()
	out := map[string]time.Duration{}
	for member, since := range t.reports[by].unreached {
		out[member] = now.Sub(since)
	}
	return out
}

// By returns which members cannot reach a member, and for how long. The time during which
// the member itself was away does not count.
func (t *Table) By(member string, now time.Time) map[string]time.Duration {
	t.mu.Lock()
	defer t.mu.Unlock()
	out := map[string]time.Duration{}
	for by, r := range t.reports {
		if since, ok := r.unreached[member]; ok && by != member && r.valid(now) {
			if t.back[member].After(since) {
				since = t.back[member]
			}
			out[by] = now.Sub(since)
		}
	}
	return out
}

// Reached reports whether a majority of the voters has reported that it reaches a
// member. A member always reaches itself.
func (t *Table) Reached(member string, voters []string, now time.Time) bool {
	return t.count(member, voters, now, true) > len(voters)/2
}

// Unreached reports whether a majority of the voters can certainly not reach a member:
// the voters that may reach it, including itself, are no majority.
func (t *Table) Unreached(member string, voters []string, now time.Time) bool {
	return t.count(member, voters, now, false) <= len(voters)/2
}

// count returns how many voters reach a member. A voter without a valid report counts
// as reaching it, unless certain is true.
func (t *Table) count(member string, voters []string, now time.Time, certain bool) (reach int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, voter := range voters {
		known := t.reports[voter].valid(now)
		_, missed := t.reports[voter].unreached[member]
		if voter == member || known && !missed || !known && !certain {
			reach++
		}
	}
	return reach
}

// valid reports whether a report still counts. A missing report does not.
func (r report) valid(now time.Time) bool { return !r.at.IsZero() && now.Sub(r.at) <= reportLasts }
