package worker

import (
	"context"
	"sync/atomic"
	"time"

	"roster/agent/daemon"
	"roster/agent/daemon/sockets"
	"roster/agent/mailserver"
)

// quickCountsFor is the number of probe intervals after which the command `queue` runs again. So a fault of
// it shows before a drain needs it.
const quickCountsFor = 6

// Counts has the counts that a worker offers to its driver. It has none except during an observation, so
// a stop always counts for itself. The zero value is ready, and safe for concurrent use.
type Counts struct {
	sessions atomic.Pointer[sockets.Sessions]
	queued   atomic.Pointer[uint32]
}

// Sessions is for daemon.Spec.KnownSessions.
func (c *Counts) Sessions() (open sockets.Sessions, known bool) {
	if offered := c.sessions.Load(); offered != nil {
		return *offered, true
	}
	return open, false
}

// Queue is for daemon.Spec.KnownQueue.
func (c *Counts) Queue() (messages uint32, known bool) {
	if offered := c.queued.Load(); offered != nil {
		return *offered, true
	}
	return 0, false
}

func (c *Counts) withdraw() {
	c.sessions.Store(nil)
	c.queued.Store(nil)
}

// askDriver observes the daemon. While no change waits for its sessions and messages, it offers the driver
// counts that cost less.
func (w *Worker) askDriver(ctx context.Context) (daemon.Observation, error) {
	defer w.counts.withdraw()
	if open, many := w.meter.Crowd(); many && w.rests() {
		w.counts.sessions.Store(&open)
	}
	counter, has := mailserver.As[mailserver.QuickCounter](w.server)
	if !has {
		return w.driver.Observe(ctx)
	}
	if w.rests() && time.Now().Before(w.quickCountsUntil) {
		if messages, known := counter.QuickCount(ctx); known {
			w.counts.queued.Store(&messages)
			return w.driver.Observe(ctx)
		}
	}
	seen, err := w.driver.Observe(ctx)
	w.quickCountsUntil = time.Time{}
	if seen.Queued != nil {
		w.quickCountsUntil = time.Now().Add(quickCountsFor * w.host.ProbeInterval)
	}
	return seen, err
}

func (w *Worker) rests() bool { return w.goal.Rests(w.spec.Names(), w.host.Monitor.StateOf) }
