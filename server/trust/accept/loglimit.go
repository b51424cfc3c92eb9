package accept

import (
	"cmp"
	"maps"
	"sync"
	"time"
)

const (
	// defaultInterval applies if Limiter.Every is 0.
	defaultInterval = time.Minute
	// subjects limits the remembered subjects, since an attacker can create any number of
	// them. At the limit, Allow returns false for new subjects.
	subjects = 1024
)

// LogLimiter limits repeated log messages, for example about a refused agent that keeps retrying. The caller
// chooses a subject for each message. The zero value is ready for use, also by several goroutines.
type LogLimiter struct {
	// Every is the time between two messages about one subject. 0 means a minute.
	Every time.Duration

	mu   sync.Mutex
	last map[string]time.Time
}

// Allow reports whether a message about a subject may be logged now. If so, it counts
// the message.
func (l *LogLimiter) Allow(subject string, now time.Time) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	every := cmp.Or(l.Every, defaultInterval)
	if last, ok := l.last[subject]; ok && now.Sub(last) < every {
		return false
	}
	if len(l.last) >= subjects {
		maps.DeleteFunc(l.last, func(_ string, at time.Time) bool { return now.Sub(at) >= every })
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
func (l *LogLimiter) Forget(subject string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.last, subject)
}
