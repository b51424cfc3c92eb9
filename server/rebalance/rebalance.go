// Package rebalance owns the leader's control loop. Each pass reads the state, computes
// the placement, selects the next steps, and proposes them. It makes no decisions
// itself. Package placement decides which node serves what. Package rollout decides
// which steps are safe now, and package safemode when safe mode begins. The state machine
// refuses steps that no longer fit the state.
//
// Between passes, the loop keeps only what saves work or log lines. So a new leader
// continues where the previous one stopped. The loop runs in one goroutine while its
// member leads. Begin reading at Loop.Run.
package rebalance

import (
	"cmp"
	"context"
	"log/slog"
	"time"

	"roster/fsm"
	"roster/fsm/placement"
	"roster/proto/pause"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/session"
)

// Proposer writes a command of the loop, and only while this member leads. A later
// leader must not write a command that this member decided.
type Proposer interface {
	Propose(ctx context.Context, caller, requestID string, command *storev1.Command) (*storev1.Result, error)
}

// Config is the configuration of a Loop.
type Config struct {
	Machine  *fsm.Machine
	Proposer Proposer
	// Caller is the member's identity.
	Caller string
	// Tick is the longest time between two passes. Default 500 ms.
	Tick time.Duration
	// Quiet is how long the first placement waits after the last node has registered.
	// Default 5 s.
	Quiet time.Duration
	// Now returns the time that a command gets. Times in records are compared with it.
	// The silence of agents is measured with this process's own clock. If Now is nil,
	// time.Now is used.
	Now func() time.Time
	// Timings override the topology's policy. They are for roster dev.
	Timings Timings
	Logger  *slog.Logger
}

const (
	defaultDown     = 10 * time.Second
	proposalTimeout = 10 * time.Second
	// maxLateTicks is how many ticks may pass between two passes before the loop assumes
	// that its process was paused.
	maxLateTicks = 4
)

// Loop is the leader's control loop.
type Loop struct {
	cfg Config

	// target is the last placement. placedIndex is the loop index of the state that it was
	// computed from. For the other two, see timeDependentNodes and timeKey.
	placedIndex   uint64
	timeDependent []*v1.Node
	timeKey       string
	target        *placement.Target
	// done is true if the last pass found nothing left to do for that placement.
	done bool
	// placementError is the last placement error. It is kept so that it is logged only once.
	placementError string
	// held are the moves that are not made now. They are kept so that each is logged only
	// once.
	held map[heldMove]bool
	// settled is the loop index of the last state that settleRollout has handled.
	settled uint64
	cached  topologyCache
	// returns is since when waves have waited for nodes that come back. returnsSeen is
	// when a pass last found that.
	returns, returnsSeen time.Time
	// unheard is since when waves have waited for agents that the leader does not hear.
	unheard time.Time
	// unheardSince is when a pass first found each of these nodes unheard.
	unheardSince map[string]time.Time

	states, waves, freezes, settles, canaries backoff
}

// New returns a loop. It starts nothing.
func New(cfg Config) *Loop {
	cfg.Tick = cmp.Or(cfg.Tick, 500*time.Millisecond)
	cfg.Quiet = cmp.Or(cfg.Quiet, defaultQuiet)
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	cfg.Logger = cmp.Or(cfg.Logger, slog.New(slog.DiscardHandler))
	return &Loop{cfg: cfg}
}

// Run works until ctx ends, which happens when the member loses leadership.
func (l *Loop) Run(ctx context.Context, liveness *session.Liveness) error {
	tick := time.NewTicker(l.cfg.Tick)
	defer tick.Stop()
	last := time.Now()
	for ctx.Err() == nil {
		changed := l.cfg.Machine.Changed()
		seen := l.cfg.Machine.State().LoopIndex()
		began := time.Now()
		if late := began.Sub(last); late > maxLateTicks*l.cfg.Tick {
			l.cfg.Logger.Warn("process was paused; ignoring missed heartbeats", "for", late)
			liveness.ExcludePause(late, began)
		}
		last = began
		l.updateNodeStates(ctx, liveness)
		l.expireFreezes(ctx)
		l.pass(ctx, liveness)
		// The state of a busy cluster changes all the time. Pause for as long as the pass
		// took, so that other work gets CPU time.
		if !pause.For(ctx, min(time.Since(began), l.cfg.Tick)) {
			break
		}
		l.wait(ctx, seen, changed, tick.C)
	}
	return ctx.Err()
}

// wait returns at the next tick, or earlier if something has changed since the state
// with the loop index seen.
func (l *Loop) wait(ctx context.Context, seen uint64, changed <-chan struct{}, tick <-chan time.Time) {
	for l.cfg.Machine.State().LoopIndex() == seen {
		select {
		case <-ctx.Done():
			return
		case <-tick:
			return
		case <-changed:
		}
		changed = l.cfg.Machine.Changed()
	}
}
