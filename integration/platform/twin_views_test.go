package platform

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"roster/proto/pause"
)

// view is what Roster says at one moment.
type view struct {
	at               time.Time
	state, sentences string
	closed           map[string][]string
}

// alarms reports whether a node is closed, or status is worse than a warning.
func (v view) alarms() bool { return len(v.closed) > 0 || v.state != "ok" && v.state != "degraded" }

func (v view) String() string {
	return fmt.Sprintf("status was %s, with closed %v: %s", v.state, v.closed, v.sentences)
}

// views asks Roster once a second.
type views struct {
	// stop returns all that were taken.
	stop func() []view

	mu   sync.Mutex
	seen []view
}

func (w *pair) watchRoster(t *testing.T) *views {
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	all := &views{}
	all.stop = func() []view {
		cancel()
		running.Wait()
		return all.seen
	}
	t.Cleanup(func() { all.stop() })
	running.Go(func() {
		for pause.For(ctx, time.Second) {
			at := time.Now()
			status, err := w.p.Status()
			if err != nil {
				t.Errorf("status: %v", err)
				return
			}
			v := view{at: at, state: status.State, sentences: status.Sentences.String(), closed: w.p.Closed()}
			all.mu.Lock()
			all.seen = append(all.seen, v)
			all.mu.Unlock()
		}
	})
	return all
}

// calmSince reports whether the last view is from after a time, and has no alarm.
func (all *views) calmSince(since time.Time) bool {
	all.mu.Lock()
	defer all.mu.Unlock()
	if len(all.seen) == 0 {
		return false
	}
	last := all.seen[len(all.seen)-1]
	return last.at.After(since) && !last.alarms()
}
