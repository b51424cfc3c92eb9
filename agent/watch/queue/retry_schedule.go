package queue

import (
	"cmp"
	"slices"
	"time"
)

const (
	// The pause after a retry is the message's age, so it doubles from shortestPause to longestPause.
	// shortestPause also lies between two rounds.
	shortestPause, longestPause = 5 * time.Second, time.Minute
	// retryUntil is the age from which only the daemon retries a message.
	retryUntil = 10 * time.Minute
	// A round has fewestRetries, and retriesForEachGone more for each message of the last round that has left.
	// So a dead server gets few, and a long queue soon gets mostRetries.
	fewestRetries, retriesForEachGone, mostRetries = 10, 4, 200
)

// retrySchedule decides when each deferred message is retried. The zero value is ready.
type retrySchedule struct {
	// next has, for each new message that was looked at, when it is due again.
	next map[identity]time.Time
	// round is when messages were last due. retried has those of them that the daemon was asked to try.
	round   time.Time
	retried []identity
}

// due begins a round. It returns the messages that are due, and how many of them may be retried.
// Those that have waited longest for their turn come first, so no full mailbox delays other mail.
func (r *retrySchedule) due(now time.Time, l listing) (due []identity, most int) {
	if now.Sub(r.round) < shortestPause {
		return nil, 0
	}
	next := make(map[identity]time.Time)
	for _, e := range l.entries {
		m := e.identity()
		if e.id == "" || m.age(now) >= retryUntil {
			continue
		}
		next[m] = r.next[m]
		if e.deferred && m.age(now) >= shortestPause && !now.Before(next[m]) {
			due = append(due, m)
		}
	}
	slices.SortFunc(due, func(a, b identity) int {
		return cmp.Or(next[a].Compare(next[b]), cmp.Compare(a.arrival, b.arrival))
	})
	most = fewestRetries
	for _, m := range r.retried {
		if _, stays := next[m]; !stays && m.age(now) < retryUntil {
			most += retriesForEachGone
		}
	}
	r.next = next
	if len(due) > 0 {
		r.round, r.retried = now, nil
	}
	return due, min(most, mostRetries)
}

func (r *retrySchedule) noteRetried(now time.Time, m identity) {
	r.retried = append(r.retried, m)
	r.postpone(now, m)
}

func (r *retrySchedule) postpone(now time.Time, m identity) {
	r.next[m] = now.Add(min(m.age(now), longestPause))
}

// exclude leaves a message to the daemon.
func (r *retrySchedule) exclude(m identity) { r.next[m] = time.Unix(m.arrival, 0).Add(retryUntil) }

func (m identity) age(now time.Time) time.Duration { return now.Sub(time.Unix(m.arrival, 0)) }
