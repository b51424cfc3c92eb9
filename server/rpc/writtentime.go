package rpc

import (
	"sync"
	"time"
)

// writtenTime continues the time of the newest entry. After a clock was ahead, the leader's time
// runs on from there. Answers must do the same, or a wait would never end in them, and the plan
// that follows it would never be proposed. The zero value is ready for use.
type writtenTime struct {
	mu sync.Mutex
	// newest was first seen at the time seen.
	newest, seen time.Time
}

// continued returns a time that the leader's has reached. Like that one, it runs at 90 % speed.
func (w *writtenTime) continued(written time.Time) time.Time {
	w.mu.Lock()
	defer w.mu.Unlock()
	if written.After(w.newest) {
		w.newest, w.seen = written, time.Now()
	}
	if !written.Equal(w.newest) || written.IsZero() {
		return written
	}
	gone := time.Since(w.seen)
	return written.Add(gone - gone/10)
}
