package virtual

import (
	"context"
	"errors"
	"time"

	"roster/agent/daemon"
	"roster/agent/daemon/gate"
	"roster/integration/virtual/internal/story"
	"roster/integration/virtual/judge"
	"roster/internal/users/usergroup"
	v1 "roster/proto/roster/v1"
)

// driver is how an agent reaches a simulated daemon.
type driver struct{ d *mailDaemon }

var (
	_ daemon.SessionEnder = driver{}
	_ daemon.Watcher      = driver{}
	_ gate.Refuser        = driver{}
)

// do runs a call of the agent with the world locked.
func (r driver) do(call func(*mailDaemon) error) error {
	alive := r.d.h.enter()
	defer r.d.h.w.mu.Unlock()
	if !alive {
		return errGone
	}
	return call(r.d)
}

// Set implements daemon.Driver.
func (r driver) Set(ctx context.Context, want daemon.Set) error {
	defer r.awaitTask()
	return r.do(func(d *mailDaemon) error {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		return d.h.result("driver", d.set(want))
	})
}

// StartHasAdvanced is true while a process that will answer is on its way. A mute one has opened its port.
func (r driver) StartHasAdvanced() (has bool) {
	r.d.h.w.locked(func() { has = r.d.running && !r.d.up && !r.d.mute && !r.d.suffers(hung) })
	return has
}

// result returns what the agent learns of a command that has done its work.
func (h *host) result(command string, err error) error {
	if h.has(noResult(command)) && h.w.rng.IntN(2) == 0 {
		return errNoResult
	}
	return err
}

func (d *mailDaemon) set(want daemon.Set) error {
	if d.takeStray(want) {
		return nil
	}
	if d.standby = d.service == story.Push && want[d.service] == daemon.Closed && d.wants == judge.Serving; d.standby {
		return d.run()
	}
	if d.idle && d.wants == judge.Draining && want[daemon.Idle] != daemon.Closed && want[d.service] == daemon.Absent {
		d.end(judge.Stops) // it crashed in its drain, and has run only for its users since
		return nil
	}
	if d.idle = want[daemon.Idle] == daemon.Closed; d.idle {
		d.cutSessions(len(d.sessions))
		return d.drain()
	}
	switch want[d.service] {
	case daemon.Open:
		return d.open()
	case daemon.Closed:
		return d.drain()
	}
	return d.remove()
}

// reopensAfter is not zero, since the judge orders facts by their times.
const reopensAfter = 50 * time.Millisecond

// awaitTask waits until a task runs again, as a real driver does. No probe can wait for a task.
func (r driver) awaitTask() {
	var reopens bool
	if r.d.h.w.locked(func() { reopens = r.d.reopens }); reopens && story.IsTask(r.d.service) {
		time.Sleep(reopensAfter)
	}
}

func (d *mailDaemon) acts(verb judge.Verb) {
	unchanged := map[judge.Verb]bool{judge.Ensure: d.running, judge.Drain: d.closed, judge.Remove: !d.running}
	if d.isCombined() && unchanged[verb] {
		return // the call is for another service of the process
	}
	d.h.w.log.note(judge.Fact{Kind: judge.Acts, Node: d.h.ID, Service: d.service, Verb: verb})
}

var errExits = errors.New("it exits at once: error in its config")

func (d *mailDaemon) open() error {
	if d.closed {
		d.acts(judge.Undrain)
		d.closed, d.reopens = false, true
		d.after(reopensAfter, func() { d.reopens = false })
		return nil
	}
	d.acts(judge.Ensure)
	return d.run()
}

func (d *mailDaemon) run() error {
	switch {
	case d.running:
	case d.suffers(exitsSoon):
		d.told, d.crashed = true, true // the process has ended before the agent looks
	case d.suffers(exits):
		d.told = true
		return errExits
	default:
		d.start()
		if d.service == story.Task { // no probe follows, so the start tells the agent that it works
			d.told = false
		}
	}
	return nil
}

// drain closes the port. A daemon that does not run is started, so that it delivers its queue.
func (d *mailDaemon) drain() error {
	d.acts(judge.Drain)
	if err := d.run(); err != nil {
		return err
	}
	d.closed = true
	d.refresh(judge.Stops)
	return nil
}

func (d *mailDaemon) remove() error {
	// The agent takes the groups for off only once Dovecot must have read its files.
	if d.barred && (usergroup.On(d.grouping) || time.Now().Before(d.readBy.Add(rereadsWithin))) {
		d.end(judge.Fails)
		return nil
	}
	d.acts(judge.Remove)
	if d.running && d.suffers(ignoresStop) {
		return errors.New("it ignores every signal")
	}
	if d.running {
		d.strand("daemon-stopped")
		d.cutSessions(len(d.sessions))
	}
	d.end(judge.Stops)
	d.crashed, d.told, d.checkFailed = false, false, false
	return nil
}

// EndSessions implements daemon.SessionEnder.
func (r driver) EndSessions(_ context.Context, _ string, most int) error {
	var paused bool
	if r.d.h.w.locked(func() { paused = r.d.h.has(frozen) }); paused {
		return nil // only simulated timers run on a frozen host, so a real agent could not have decided this
	}
	return r.do(func(d *mailDaemon) error {
		d.cutSessions(most)
		return nil
	})
}

// cutSessions ends sessions for the agent. It tells the judge if their users could still work.
func (d *mailDaemon) cutSessions(most int) {
	count := min(most, len(d.sessions))
	if count > 0 {
		d.h.w.log.happens("ended", d.h.ID, d.service)
	}
	if count > 0 && d.greetsPeers() && !d.lacksStore() {
		d.h.w.log.happens("cut", d.h.ID, d.service)
		short := count - countLong(d.sessions[:count])
		d.h.w.log.note(judge.Fact{Kind: judge.Cut, Node: d.h.ID, Service: d.service, Closed: d.closed, WrongCheck: d.checkFails(), Sessions: short})
	}
	d.dropSessions(count)
}

// Refuse implements gate.Refuser.
func (r driver) Refuse(_ context.Context, want daemon.Set, lasts time.Duration) (refused map[string][]*v1.Endpoint, _ error) {
	err := r.do(func(d *mailDaemon) error {
		if d.refusedUntil = (time.Time{}); want[d.service] == daemon.Closed && lasts > 0 {
			d.refusedUntil, refused = time.Now().Add(lasts), map[string][]*v1.Endpoint{d.service: {{Port: uint32(d.port)}}}
		}
		return nil
	})
	return refused, err
}

// Observe implements daemon.Driver.
func (r driver) Observe(context.Context) (o daemon.Observation, _ error) {
	err := r.do(func(d *mailDaemon) error {
		one := daemon.Service{Sessions: new(uint32(len(d.sessions)))}
		foreign := d.h.observes || d.watchdog.stray
		o = daemon.Observation{Running: d.running && !foreign, Adoptable: d.running && foreign, Crashed: d.crashed}
		if d.watchdog.stray {
			o.Started = d.started
		}
		if story.Queues(d.service) {
			o.Queued = new(uint32(len(d.queue)))
		}
		if d.running {
			o.PID, one.Mode = d.pid, daemon.Open
		}
		if d.closed || d.running && d.standby {
			one.Mode = daemon.Closed
		}
		if d.idle {
			one.Mode = daemon.Absent
		}
		if d.suffers(foreseen) {
			o.AddStartFault(errExits)
		}
		o.Services = map[string]daemon.Service{d.service: one}
		return nil
	})
	return o, err
}

// Ended implements daemon.Watcher.
func (r driver) Ended() (ended <-chan struct{}) {
	r.d.h.w.locked(func() {
		if r.d.running {
			ended = r.d.ended
		}
	})
	return ended
}

// Close implements daemon.Driver.
func (driver) Close() error { return nil }
