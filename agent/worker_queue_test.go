package agent

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"roster/agent/daemon"
)

// guardsQueue is a driver that notes whether its last change might have left mail.
type guardsQueue struct {
	daemon.Driver
	allowed, mayHaveLeft atomic.Bool
}

func (g *guardsQueue) AllowQueuedMail(allowed bool) { g.allowed.Store(allowed) }

func (g *guardsQueue) Set(ctx context.Context, want daemon.Set) error {
	g.mayHaveLeft.Store(g.allowed.Load())
	return g.Driver.Set(ctx, want)
}

func TestADriverMayLeaveMailOnlyWhileTheSetKeepsTheQueue(t *testing.T) {
	synctest.Test(t, stopThreeTimes)
}

// stopThreeTimes stops a daemon without, with and again without a kept queue.
func stopThreeTimes(t *testing.T) {
	r := newFixture(t, "imap")
	driver := &guardsQueue{Driver: r.cfg.Drivers["imap"]}
	r.cfg.Drivers["imap"] = driver
	m := r.net.member(t, "127.0.0.1:1")
	r.start()
	generation := uint64(0)
	for _, keeps := range []bool{false, true, false} {
		m.sendSet(set(generation+1, "imap", serving))
		r.waitFor("imap serves", r.hasState("imap", isServing))
		generation += 2
		stop := set(generation)
		stop.KeepQueue = keeps
		m.sendSet(stop)
		r.waitFor("imap is stopped", r.hasState("imap", isStopped))
		if got := driver.mayHaveLeft.Load(); got != keeps {
			t.Errorf("set %d: the driver may leave mail: %t, want %t", generation, got, keeps)
		}
	}
}
