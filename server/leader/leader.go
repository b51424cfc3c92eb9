// Package leader owns the decisions that only the leader makes. Planner.Check tests whether the
// operator accepted the consequences of a command. Liveness knows which agents any member hears.
// Loop marks nodes down, and proposes the next moves.
//
// Package placement decides which node serves what, package rollout which moves are safe now,
// and package safemode when safe mode begins. The state machine refuses moves that no longer fit
// the state. This package must not know Raft, gRPC servers, or how sessions work.
//
// Between passes, the loop keeps only caches and short timers in memory. So a new leader
// continues where the previous leader stopped. A pass looks at the nodes that changed or wait
// for a time, and at all nodes only while moves are left. Begin reading at Loop.Run.
package leader

import (
	"cmp"
	"context"
	"log/slog"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"roster/fsm"
	"roster/proto/pause"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// Proposer writes the loop's commands to the Raft log. If this member has lost the
// leadership, Propose must fail. It must not forward the command to the new leader.
type Proposer interface {
	Propose(ctx context.Context, caller, requestID string, command *storev1.Command) (*storev1.Result, error)
}

// Config is the configuration of a Loop.
type Config struct {
	Machine  *fsm.Machine
	Proposer Proposer
	// ReadIndex fails unless a majority confirms the leadership now. It is nil without Raft.
	ReadIndex func(context.Context) (index, term uint64, err error)
	// Planner is the one that checks topologies on this member. It may be nil.
	Planner *Planner
	// Caller is the member's identity.
	Caller string
	// Tick is the longest time between two passes. Default 500 ms.
	Tick time.Duration
	// Quiet is how long the first placement waits after the last node has registered.
	// Default 5 s.
	Quiet time.Duration
	// Now returns the cluster's time, for comparisons with the times in records. The
	// silence of agents is measured with the local clock instead. Default time.Now.
	Now func() time.Time
	// Timings override the topology's policy. They are for roster dev.
	Timings Timings
	Logger  *slog.Logger

	// afterPlacing lets a test see each target that a pass uses. It may be nil.
	afterPlacing func(*Loop, time.Time)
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

	// placed is the last placement, or nil.
	placed *placed
	// failing has the nodes with a failed check in the state with failingIndex.
	failing      map[string]bool
	failingIndex uint64
	// looked counts the nodes that passes have looked at.
	looked int
	// done is true if the last pass found nothing left to do for placed.
	done bool
	// placementError is the last placement error. It is kept so that it is logged only once.
	placementError string
	// held is the set of held moves that logHeld has already logged.
	held map[heldMove]bool
	// settled is the loop index of the last state that settleRollout has handled.
	settled uint64
	// withTimings caches the result of Timings.Over for effective.
	effective, withTimings *v1.Topology
	// returns is when waves began to wait for returning nodes. returnsSeen is when a pass
	// last saw such nodes.
	returns, returnsSeen time.Time
	// unheard is when waves began to wait for unheard nodes, see waitsForUnheard.
	unheard time.Time
	// unheardSince holds, by node id, when a pass first found no recent heartbeat.
	unheardSince map[string]time.Time

	states, waves, freezes, settles, canaries backoff
}

// New returns a loop. It starts nothing.
func New(cfg Config) *Loop {
	cfg.Tick = cmp.Or(cfg.Tick, 500*time.Millisecond)
	cfg.Planner = cmp.Or(cfg.Planner, new(Planner))
	cfg.Quiet = cmp.Or(cfg.Quiet, defaultQuiet)
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	cfg.Logger = cmp.Or(cfg.Logger, slog.New(slog.DiscardHandler))
	return &Loop{cfg: cfg}
}

// Run works until ctx ends, which happens when the member loses leadership.
func (l *Loop) Run(ctx context.Context, liveness *Liveness) error {
	var beside sync.WaitGroup
	defer beside.Wait()
	beside.Go(func() { l.runScaling(ctx, liveness) })
	beside.Go(func() { l.evenOutSessions(ctx, liveness.Board()) })
	tick := time.Tick(l.cfg.Tick)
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
		// The state of a busy cluster changes all the time. Pause for longer than the pass
		// took, so that other work gets CPU time.
		if !pause.For(ctx, min(3*time.Since(began), l.cfg.Tick)) {
			break
		}
		l.wait(ctx, seen, changed, liveness.Urgent(), tick)
	}
	return ctx.Err()
}

// wait blocks until the next tick or urgent news, or until the state's LoopIndex differs from seen.
func (l *Loop) wait(ctx context.Context, seen uint64, changed, urgent <-chan struct{}, tick <-chan time.Time) {
	for l.cfg.Machine.State().LoopIndex() == seen {
		select {
		case <-ctx.Done():
			return
		case <-tick:
			return
		case <-urgent:
			return
		case <-changed:
		}
		changed = l.cfg.Machine.Changed()
	}
}

// Timings override the topology's policy where they are not 0. roster dev uses short
// ones, so that you can watch a failure from beginning to end.
type Timings struct {
	DownAfter    time.Duration
	ReplaceAfter time.Duration
	ReturnAfter  time.Duration
}

// topology returns the topology in force with the loop's own timings, or nil if there
// is none.
func (l *Loop) topology(state *fsm.State) *v1.Topology {
	effective := state.Effective()
	if l.effective != effective {
		l.effective, l.withTimings = effective, l.cfg.Timings.Over(effective)
	}
	return l.withTimings
}

// Over returns a copy of effective in which the non-zero timings override the policy. If
// all timings are 0, it returns effective itself.
func (t Timings) Over(effective *v1.Topology) *v1.Topology {
	if t == (Timings{}) || effective == nil {
		return effective
	}
	own := proto.CloneOf(effective)
	own.Policy = cmp.Or(own.Policy, &v1.Policy{})
	set := func(to **durationpb.Duration, d time.Duration) {
		if d != 0 {
			*to = durationpb.New(d)
		}
	}
	set(&own.Policy.DownAfter, t.DownAfter)
	set(&own.Policy.ReplaceAfter, t.ReplaceAfter)
	set(&own.Policy.ReturnAfter, t.ReturnAfter)
	return own
}

func (l *Loop) downAfter(state *fsm.State) time.Duration {
	return cmp.Or(l.cfg.Timings.DownAfter, state.Effective().GetPolicy().GetDownAfter().AsDuration(), defaultDown)
}
