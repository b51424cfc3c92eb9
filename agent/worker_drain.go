package agent

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"maps"
	"os"
	"slices"
	"time"

	"github.com/google/renameio/v2"

	"roster/agent/daemon"
	"roster/agent/daemon/sockets"
	"roster/agent/internal/decide"
	v1 "roster/proto/roster/v1"
)

// A service drains in steps. First it still accepts new sessions, so that
// clients and load balancers notice the change. Then it refuses them. Near the
// end, the remaining sessions are closed one by one.
const (
	// endWithin limits the final phase of a drain, in which sessions are closed. That
	// phase lasts a tenth of the drain timeout, but at most endWithin.
	endWithin = 30 * time.Second
	// countEvery is how often the sessions of a drain are counted.
	countEvery = time.Second
)

// drains records when the drains of a daemon's services began, by this host's
// clock. It is stored on disk, so that a restarted agent continues them.
type drains struct {
	path   string
	starts map[string]drainStart
	// unsaved means that the last write failed. The next step tries again.
	unsaved bool
}

type drainStart struct {
	// Since is the leader's time. It identifies the drain.
	Since time.Time
	Began time.Time
}

func readDrains(path string) (drains, error) {
	d := drains{path: path, starts: make(map[string]drainStart)}
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return d, nil
	}
	if err == nil {
		err = json.Unmarshal(text, &d.starts)
	}
	if err != nil {
		d.starts = make(map[string]drainStart)
	}
	return d, err
}

// recordDrains records the drains that begin now, and removes those that the set no
// longer asks for.
func (w *worker) recordDrains(t task, seen daemon.Observation) {
	if !t.Known {
		return
	}
	next := maps.Clone(w.drains.starts)
	for name, asked := range t.Services {
		switch was, ok := next[name]; {
		case asked.Wanted != v1.Wanted_WANTED_DRAINING:
			delete(next, name)
		case ok && was.Since.Equal(asked.Since), !seen.Running, asked.Blocked.Forbids(asked.Wanted):
		default:
			next[name] = drainStart{asked.Since, time.Now()}
			w.a.log.Info("service drains", "service", name, "delay", asked.Delay, "timeout", asked.Timeout)
		}
	}
	if maps.Equal(next, w.drains.starts) && !w.drains.unsaved {
		return
	}
	w.drains.starts = next
	text, err := json.Marshal(next)
	if err == nil {
		err = renameio.WriteFile(w.drains.path, text, 0o600)
	}
	if err != nil && !w.drains.unsaved {
		w.a.log.Error("cannot save the start time of a drain; retrying", "daemon", w.name, "error", err)
	}
	w.drains.unsaved = err != nil
}

// confirmedQueueLength returns the number of queued messages. It returns 0 only after two
// counts of 0 in a row, because one count can miss a message that moves between
// two folders of the queue.
func (w *worker) confirmedQueueLength(queued *uint32) *uint32 {
	was := w.queued
	w.queued = queued
	if queued != nil && *queued == 0 && (was == nil || *was > 0) {
		return was
	}
	return queued
}

// drain returns the next step for a service that is draining.
func (w *worker) drain(s *service, asked decide.Request, is daemon.Service, now time.Time) choice {
	began, ok := w.drains.starts[s.name]
	if !ok {
		return choice{mode: is.Mode, drains: true} // the daemon will be taken over first
	}
	if now.Before(began.Began.Add(asked.Delay)) {
		return choice{mode: is.Mode, drains: true}
	}
	over := is.Sessions != nil && *is.Sessions == 0 || !now.Before(began.Began.Add(asked.Delay+asked.Timeout)) ||
		w.a.reports.state(s.name) == v1.ServiceState_SERVICE_STATE_DRAINED && !s.quiet.leftToStop()
	// Some drivers cannot refuse new sessions. For them, a service counts as closed after
	// a successful Set with the mode Closed.
	closed := is.Mode == daemon.Closed || w.wanted[s.name] == daemon.Closed && w.retry.why == ""
	return choice{mode: daemon.Closed, drains: true, drained: closed && over}
}

// endSessions closes the remaining sessions of drains that are near their end,
// at an even rate.
func (w *worker) endSessions(ctx context.Context, t task, seen daemon.Observation, all choices) {
	for _, s := range w.services {
		c, left, asked := all[s.name], seen.Services[s.name].Sessions, t.Services[s.name]
		if c.kept || !c.drains || left == nil || *left == 0 || asked.Wanted != v1.Wanted_WANTED_DRAINING || w.stopSaysGoodbye(s, t, all) {
			continue
		}
		if w.sharesPort(s, func(other *service) bool { return all[other.name].mode == daemon.Open && !all[other.name].drains }) {
			continue
		}
		remains := time.Until(w.drains.starts[s.name].Began.Add(asked.Delay + asked.Timeout))
		if remains > min(asked.Timeout/10, endWithin) {
			continue
		}
		rounds := int(max(remains, 0)/countEvery) + 1
		if err := w.closeSessions(ctx, s, (int(*left)+rounds-1)/rounds); err != nil && ctx.Err() == nil {
			w.a.log.Warn("sessions could not be ended", "service", s.name, "error", err)
		}
	}
}

// sharesPort reports whether another service that keeps its sessions has a port of s. The agent
// cannot tell which service a connection belongs to.
func (w *worker) sharesPort(s *service, keeps func(*service) bool) bool {
	for _, other := range w.services {
		if other == s || !keeps(other) {
			continue
		}
		for _, e := range s.claim.GetEndpoints() {
			if slices.ContainsFunc(other.claim.GetEndpoints(), func(o *v1.Endpoint) bool { return o.GetHost() == e.GetHost() && o.GetPort() == e.GetPort() }) {
				return true
			}
		}
	}
	return false
}

// closeSessions ends sessions of s, up to the limit most. If the driver cannot end them
// gracefully, closeSessions resets their TCP connections.
func (w *worker) closeSessions(ctx context.Context, s *service, most int) error {
	if err := w.askToEndSessions(ctx, s, most); !errors.Is(err, errors.ErrUnsupported) {
		return err
	}
	if s.quiet != nil && s.quiet.Kick(most) > 0 {
		return nil
	}
	_, err := sockets.Destroy(w.endpointsOf(s), most)
	return err
}

// askToEndSessions lets the driver end sessions of s. It returns errors.ErrUnsupported if the
// driver cannot do that.
func (w *worker) askToEndSessions(ctx context.Context, s *service, most int) error {
	if ender, ok := w.driver.(daemon.SessionEnder); ok {
		return ender.EndSessions(ctx, s.name, most)
	}
	return errors.ErrUnsupported
}

// endpointsOf returns every address at which the daemon serves s.
func (w *worker) endpointsOf(s *service) []*v1.Endpoint {
	claims := make([]*v1.ServiceClaim, len(w.services))
	for i, one := range w.services {
		claims[i] = one.claim
	}
	claims, _ = sockets.Complete(claims, int(w.process.pid))
	return claims[slices.Index(w.services, s)].GetEndpoints()
}
