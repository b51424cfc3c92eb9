package agent

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"roster/agent/check"
	"roster/proto/pause"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// quickCheck is how long a round that ends sessions waits for a new check. A check that takes longer
// still waits for its store, so the last result holds.
const quickCheck = 500 * time.Millisecond

// health runs the check of one daemon, and combines it with those of the daemons that it needs.
type health struct {
	name    string
	reports *reports
	check   *check.Check // nil if there is none
	// checksIdle is true if the check can pass while the daemon has no service. A login needs a port.
	checksIdle bool
	// needs and users are the daemons that it needs and that need it, also through others.
	needs, users []*health
	// checking is true while the check runs. down is true if the daemon certainly does not run.
	checking, down atomic.Bool
}

// newHealth returns the health of each daemon, without its check. The config has no cycle of needs.
func newHealth(daemons []*filev1.DaemonConfig, modes map[string]changeMode, r *reports) map[string]*health {
	all, direct := make(map[string]*health), make(map[string][]string)
	for _, d := range daemons {
		idle := len(d.GetCheck().GetCommand()) > 0 || modes[nameOf(d)].ChangeMode == v1.ChangeMode_CHANGE_MODE_GATE
		all[nameOf(d)], direct[nameOf(d)] = &health{name: nameOf(d), reports: r, checksIdle: idle}, d.GetNeeds()
	}
	for name, h := range all {
		for open := slices.Clone(direct[name]); len(open) > 0; open = open[1:] {
			if other := all[open[0]]; !slices.Contains(h.needs, other) {
				h.needs, other.users, open = append(h.needs, other), append(other.users, h), append(open, direct[open[0]]...)
			}
		}
	}
	return all
}

// run runs the check while a service of the daemon answers, or one of a daemon that needs it. It
// reports each result at once, also while the worker waits for a daemon that hangs.
func (h *health) run(ctx context.Context) {
	var running sync.WaitGroup
	defer running.Wait()
	answers := func(d *health) bool { return h.reports.answers(d.name) }
	for stop := func() {}; h.check != nil && ctx.Err() == nil; {
		updated := h.reports.updates()
		on := answers(h) || h.checksIdle && !h.down.Load() && slices.ContainsFunc(h.users, answers)
		if h.checking.Swap(on) != on {
			stop()
			running.Wait()
			checkCtx, cancel := context.WithCancel(ctx)
			if stop = cancel; on {
				running.Go(func() { _ = h.check.Run(checkCtx) }) // it returns only the error of ctx
			}
			h.reports.refresh()
		}
		select {
		case <-ctx.Done():
		case <-updated:
		case <-h.check.Changed():
			h.reports.refresh()
		}
	}
}

func (h *health) setDown(down bool) {
	if h.down.Swap(down) != down {
		h.reports.refresh()
	}
}

// parts returns the daemons whose checks count for this one's services.
func (h *health) parts() []*health {
	return slices.DeleteFunc(append([]*health{h}, h.needs...), func(d *health) bool {
		return d.check == nil || d != h && !d.checksIdle && !d.checking.Load()
	})
}

// state returns the worst state among the daemon's check and the daemons that it needs. Unless it
// is a failure, Began is that of the oldest result.
func (h *health) state() check.State {
	if i := slices.IndexFunc(h.needs, func(d *health) bool { return d.down.Load() }); i >= 0 {
		return check.State{Status: check.Fails, Err: fmt.Errorf("it needs daemon %s, which does not run", h.needs[i].name), Began: time.Now()}
	}
	worst, oldest := check.State{}, time.Now()
	for _, d := range h.parts() {
		s := d.check.State()
		if d != h && s.Err != nil {
			s.Err = fmt.Errorf("it needs daemon %s: %w", d.name, s.Err)
		}
		if s.Status == check.Fails {
			return s
		}
		if worst.Err == nil {
			worst = s
		}
		// A check that waits after a refused login gives no newer result.
		if s.Began.Before(oldest) && !errors.Is(s.Err, check.ErrLogin) {
			oldest = s.Began
		}
	}
	worst.Began = oldest
	return worst
}

// hurry ends the pause of each check that counts for the daemon.
func (h *health) hurry() {
	for _, d := range h.parts() {
		if d.checking.Load() {
			d.check.Hurry()
		}
	}
}

// await keeps a service that has just begun to answer from being ready, until a new check has ended.
func (h *health) await(service string) {
	h.reports.awaitCheck(service)
	h.hurry()
}

// failsAgain checks again, and reports whether the newest result is a failure of a check that began
// after the order to end sessions.
func (h *health) failsAgain(ctx context.Context, ordered time.Time) bool {
	asked := time.Now()
	h.hurry()
	for wait := time.Millisecond; h.state().Began.Before(asked) && time.Since(asked) < quickCheck && pause.For(ctx, wait); {
		wait *= 2
	}
	s := h.state()
	return s.Status == check.Fails && !s.Held && !s.Began.Before(ordered)
}
