package watch

import (
	"context"
	"slices"
	"sync"

	"roster/agent/daemon"
	"roster/agent/decide"
	"roster/agent/health/probe"
	v1 "roster/proto/roster/v1"
)

// List has the watchers of one daemon. Each method calls those that implement the interface with that
// method, in the order of their kinds. The zero value has no watchers.
type List struct{ all []Watcher }

// Open adds the watchers that a daemon needs. Call it before the agent runs.
func (l *List) Open(kinds []Kind, d Daemon) {
	d.Watchers = l
	for _, kind := range kinds {
		if w := kind.Open(d); w != nil {
			l.all = append(l.all, w)
		}
	}
}

// those returns the watchers that implement an interface.
func those[T any](l *List) (found []T) {
	for _, w := range l.all {
		if one, is := w.(T); is {
			found = append(found, one)
		}
	}
	return found
}

// Start starts a goroutine for each Runner.
func (l *List) Start(ctx context.Context, wait *sync.WaitGroup) {
	for _, w := range those[Runner](l) {
		wait.Go(func() { w.Run(ctx) })
	}
}

// Welcome calls each Welcomer.
func (l *List) Welcome(welcome *v1.Welcome) {
	for _, w := range those[Welcomer](l) {
		w.Welcome(welcome)
	}
}

// Hear calls each Listener.
func (l *List) Hear(ack *v1.HeartbeatAck) {
	for _, w := range those[Listener](l) {
		w.Hear(ack)
	}
}

// Saw calls each HandshakeListener.
func (l *List) Saw(h probe.Handshake) {
	for _, w := range those[HandshakeListener](l) {
		w.Saw(h)
	}
}

// Notices returns the warnings of each Noticer.
func (l *List) Notices() (all []*v1.Notice) {
	for _, w := range those[Noticer](l) {
		all = append(all, w.Notices()...)
	}
	return all
}

// Leavers returns those that have something to give up.
func (l *List) Leavers() []Leaver {
	return slices.DeleteFunc(those[Leaver](l), func(w Leaver) bool { return !w.MayLeave() })
}

// MayStart returns the first refusal of a StartGuard.
func (l *List) MayStart(ctx context.Context, replaces bool) error {
	for _, w := range those[StartGuard](l) {
		if err := w.MayStart(ctx, replaces); err != nil {
			return err
		}
	}
	return nil
}

// ChangesConfig reports whether a ConfigChanger does.
func (l *List) ChangesConfig() bool {
	return slices.ContainsFunc(those[ConfigChanger](l), ConfigChanger.ChangesConfig)
}

// Observe calls each Observer, and reports whether one asks for a retry.
func (l *List) Observe(ctx context.Context, seen *daemon.Observation, last decide.Attempt) (retry bool) {
	for _, w := range those[Observer](l) {
		if w.Observe(ctx, seen, last) {
			retry = true
		}
	}
	return retry
}

// Delivers reports whether a Deliverer does.
func (l *List) Delivers(ctx context.Context) bool {
	return slices.ContainsFunc(those[Deliverer](l), func(w Deliverer) bool { return w.Delivers(ctx) })
}

// Follow calls each Follower.
func (l *List) Follow(d decide.Daemon, all decide.Choices) {
	for _, w := range those[Follower](l) {
		w.Follow(d, all)
	}
}

// WrapChange runs change inside each ChangeWrapper.
func (l *List) WrapChange(change func()) {
	for _, w := range slices.Backward(those[ChangeWrapper](l)) {
		inner := change
		change = func() { w.WrapChange(inner) }
	}
	change()
}

// WatchesStopped reports whether a StopWatcher does.
func (l *List) WatchesStopped() bool {
	return slices.ContainsFunc(those[StopWatcher](l), StopWatcher.WatchesStopped)
}
