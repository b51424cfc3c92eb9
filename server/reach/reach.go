// Package reach records which members can connect to each other's API addresses.
// Direction matters: A may reach B although B cannot reach A.
//
// The package stores and evaluates the reports of all members. It makes no connections
// and has no clock. Begin reading at Table, which is safe for concurrent use.
package reach

import (
	"cmp"
	"sync"
	"time"

	"roster/server/moment"
)

// reportLasts is how long a report stays valid. Members report every second.
const reportLasts = 5 * time.Second

// awayAfter is the longest normal gap between two reports of a member. A longer gap
// means that the member was away, for example because it restarted.
const awayAfter = 2500 * time.Millisecond

// Table has the newest report of each member.
type Table struct {
	mu      sync.Mutex
	reports map[string]report
	// back holds when each member resumed reporting after it was away. By ignores earlier
	// failures, since the other members need a moment to reconnect.
	back map[string]time.Time
}

type report struct {
	at time.Time
	// unreached holds the time of the first failure for each unreachable member.
	unreached map[string]time.Time
}

// NewTable returns a table without reports.
func NewTable() *Table { return &Table{reports: map[string]report{}, back: map[string]time.Time{}} }

// Tried records the results of a member's connection attempts. by is that member.
func (t *Table) Tried(by string, reached map[string]bool, now time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	before := t.reports[by].unreached
	unreached := map[string]time.Time{}
	for member, ok := range reached {
		if !ok {
			unreached[member] = cmp.Or(before[member], now)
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

// By returns the members that cannot reach member, and for how long. If member was away,
// the durations count only from its return.
func (t *Table) By(member string, now time.Time) map[string]time.Duration {
	t.mu.Lock()
	defer t.mu.Unlock()
	out := map[string]time.Duration{}
	for by, r := range t.reports {
		if since, ok := r.unreached[member]; ok && by != member && r.valid(now) {
			out[by] = now.Sub(moment.Later(since, t.back[member]))
		}
	}
	return out
}

// Reached reports whether a majority of the voters has reported that it reaches a
// member. A member always reaches itself.
func (t *Table) Reached(member string, voters []string, now time.Time) bool {
	return t.count(member, voters, now, true) > len(voters)/2
}

// Unreached reports whether it is certain that no majority of the voters reaches member.
// Voters without a valid report, and member itself, count as reaching it.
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
