// Package watch says what a watcher is. A watcher follows one aspect of a daemon beside the daemon's
// worker, such as its versions or its queue, and adds that to the daemon's report. Each package below
// this one has one Kind of watcher. The agent has the list of all kinds.
//
// The package must not know any one kind, or the worker. Begin reading at Watcher.
package watch

import (
	"context"

	"roster/agent/daemon"
	"roster/agent/decide"
	"roster/agent/health/probe"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

// Kind is one kind of watcher.
type Kind struct {
	// Open returns the watcher of a daemon, or nil if the daemon needs none. It starts nothing.
	Open func(Daemon) Watcher
	// Inspect adds findings to those of `roster agent check`. It may be nil.
	Inspect func(context.Context, Inspection, *filev1.DaemonCheck)
}

// Watcher implements some of the interfaces below. All of them are optional.
type Watcher any

// The agent calls these methods from its own goroutines, at any time.
type (
	// Runner works until its context ends.
	Runner interface{ Run(context.Context) }
	// Welcomer gets the first answer of a member in each session.
	Welcomer interface{ Welcome(*v1.Welcome) }
	// Listener gets the answer of a member to each heartbeat.
	Listener interface{ Hear(*v1.HeartbeatAck) }
	// HandshakeListener gets each TLS handshake of the daemon's probes and checks.
	HandshakeListener interface{ Saw(probe.Handshake) }
	// Noticer has warnings for the report of each service of the daemon.
	Noticer interface{ Notices() []*v1.Notice }
	// Leaver gives something up when the host shuts down, but not when only the agent ends. Leave is called
	// after the context of Run has ended, if MayLeave is true. Members still get reports meanwhile.
	Leaver interface {
		MayLeave() bool
		Leave(context.Context)
	}
	// StartGuard may refuse a start. See daemon.Spec.MayStart.
	StartGuard interface {
		MayStart(ctx context.Context, replaces bool) error
	}
	// ConfigChanger reports whether it may have changed the daemon's settings for a time.
	ConfigChanger interface{ ChangesConfig() bool }
)

// The worker calls these methods in each step, in this order. So no start is under way meanwhile.
type (
	// Observer gets each observation that has succeeded, and may add faults to it. last is the last attempt
	// to change the daemon. If retry is true, the next attempt need not wait for its backoff.
	Observer interface {
		Observe(ctx context.Context, seen *daemon.Observation, last decide.Attempt) (retry bool)
	}
	// Deliverer reports whether the daemon is delivering a message. It is asked only before a stop with mail.
	Deliverer interface{ Delivers(context.Context) bool }
	// Follower gets the facts of the step, and what the worker has chosen.
	Follower interface {
		Follow(decide.Daemon, decide.Choices)
	}
	// ChangeWrapper runs each change of the daemon. It must call change once.
	ChangeWrapper interface{ WrapChange(change func()) }
	// StopWatcher reports whether it needs frequent observations also while the daemon is stopped.
	StopWatcher interface{ WatchesStopped() bool }
)
