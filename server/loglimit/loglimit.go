// Package loglimit keeps repeated messages from filling a log. An unknown caller or a
// refused agent, for example, may try again and again. Each subject gets one message a
// minute. A Limiter is safe for concurrent use.
package loglimit

import (
	"cmp"
	"sync"
	"time"
)

const (
	// defaultInterval is the time between two messages about one subject, if the limiter has no other.
	defaultInterval = time.Minute
	// subjects is how many subjects are remembered. Further subjects get no message, since
	// an unknown caller may create any number of them.
	subjects = 1024
)

// Limiter remembers the subjects of recent messages. The zero value is ready for use.
type Limiter struct {
	// Every is the time between two messages about one subject. 0 means a minute.
	Every time.Duration

	mu   sync.Mutex
	last map[string]time.Time
}

// Allow reports whether a message about a subject may be logged now. If so, it counts
// the message.
func (l *Limiter) Allow(subject string, now time.Time) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	every := cmp.Or(l.Every, defaultInterval)
	if last, ok := l.last[subject]; ok && now.Sub(last) < every {
		return false
	}
	if len(l.last) >= subjects {
		for other, at := range l.last {
			if now.Sub(at) >= every {
				delete(l.last, other)
			}
		}
		if len(l.last) >= subjects {
			return false
		}
	}
	if l.last == nil {
		l.last = map[string]time.Time{}
	}
	l.last[subject] = now
	return true
}

// Forget undoes Allow for a message that was not logged.
func (l *Limiter) Forget(subject string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.last, subject)
}
