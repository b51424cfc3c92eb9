// Package rebalance owns the exported types of the leader's control loop, whose code is in
// server/leader, and the entry to a replay of its decisions. It must not know how the loop works.
package rebalance

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"roster/fsm"
	"roster/fsm/whatif"
	"roster/internal/load/loadfile"
	filev1 "roster/proto/roster/file/v1"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/leader"
	"roster/server/leader/replay"
	"roster/server/session"
)

// Proposer writes the loop's commands to the Raft log. If this member has lost the
// leadership, Propose must fail. It must not forward the command to the new leader.
type Proposer interface {
	Propose(ctx context.Context, caller, requestID string, command *storev1.Command) (*storev1.Result, error)
}

// Config is the configuration of a Loop. Its fields are those of the same name in package leader.
type Config struct {
	Machine     *fsm.Machine
	Proposer    Proposer
	Caller      string
	Tick, Quiet time.Duration
	Now         func() time.Time
	Timings     Timings
	Logger      *slog.Logger
}

// Timings override the topology's policy where they are not 0.
type Timings leader.Timings

// Over returns a copy of effective in which the non-zero timings override the policy.
func (t Timings) Over(effective *v1.Topology) *v1.Topology { return leader.Timings(t).Over(effective) }

// Loop is the leader's control loop.
type Loop struct{ loop *leader.Loop }

// New returns a loop. It starts nothing.
func New(c Config) *Loop {
	return &Loop{leader.New(leader.Config{
		Machine: c.Machine, Proposer: c.Proposer, Caller: c.Caller, Tick: c.Tick, Quiet: c.Quiet, Now: c.Now,
		Timings: leader.Timings(c.Timings), Logger: c.Logger,
	})}
}

// Run works until ctx ends, which happens when the member loses leadership.
func (l *Loop) Run(ctx context.Context, liveness *session.Liveness) error {
	return l.loop.Run(ctx, liveness.Liveness)
}

// Replay plays a file of recorded load against the loop's decisions, as `roster simulate --load`
// does. In c, the topology is rolled out. name is the file's name in errors. progress gets the share
// of the time that is done, or 0 while the file is read; if it returns an error, Replay returns that.
func Replay(c *whatif.Cluster, name string, source []byte, progress func(done float64) error) (result *filev1.Replay, err error) {
	var stop error
	load, err := loadfile.Parse(source, func() error {
		if stop == nil {
			stop = progress(0)
		}
		return stop
	})
	if err == nil {
		result, err = replay.Run(c, load, progress)
	}
	switch bad, isBad := errors.AsType[*loadfile.Error](err); {
	case isBad && bad.Line > 0:
		return nil, fmt.Errorf("%s, line %d: %w", name, bad.Line, err)
	case isBad:
		return nil, fmt.Errorf("%s: %w", name, err)
	case errors.Is(err, replay.ErrNoScale):
		return nil, fmt.Errorf("%w\n  fix: give a pool `scale: {metric: sessions, target: 2000, min: 2, max: 6}` as its size", err)
	case errors.Is(err, replay.ErrNoRows):
		return nil, fmt.Errorf("%s: %w\n  fix: use the pool's names in the file, or export `%s`", name, err, loadfile.Query)
	}
	return result, err
}
