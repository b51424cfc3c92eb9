package raftnode

import (
	"context"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"roster/internal/slice"
	"roster/server/channel"
)

// Node is one member of the Raft group. Open creates it, and Run runs it.
type Node struct {
	cfg    Config
	timing timing
	// timeout replaces the timeouts of timing while answers are late.
	timeout adaptiveTimeout
	// configuring serializes changes to raft's configuration.
	configuring sync.Mutex

	dataFiles
	listener net.Listener

	watch      *diskWatch
	replica    *replica
	leadership *leadershipState
	queue      *queue
	reads      chan chan readAnswer
	store      *watchedStore
	transport  *ackTrackingTransport
	cache      *logCache

	age stateAge
	// heardTerm is the newest term of a heartbeat that raft's loop had to handle.
	heardTerm atomic.Uint64
	// leaderNews gets a value when the result of Leader may have changed.
	leaderNews chan raft.Observation

	// node is set before started is closed.
	node    atomic.Pointer[raft.Raft]
	started chan struct{}
	// done is closed when the shutdown begins. gone is closed when it has finished or timed
	// out, and releases the calls that still wait for raft.
	done, gone chan struct{}
	ran        atomic.Bool
	// fatal receives the first reason to stop.
	fatal chan error
	calls *callGroup
	// inFlight limits how many entries are created or committed at the same time.
	inFlight chan struct{}

	clock struct {
		sync.Mutex
		// last is the previous result of Time. at is the local time of that call.
		last, at time.Time
	}
	// epoch and refusedEpoch are the current values of Identity.Epoch and Identity.Refused.
	epoch, refusedEpoch atomic.Uint64
	// identityFile serializes changes to member.json.
	identityFile sync.Mutex
	// run is a random id of this process.
	run string
	// stream is nil if members do not talk over sockets.
	stream  *stream
	periods leaderPeriods
	// runs has the run id of each member that called, by member id.
	runs      sync.Map
	conflicts struct {
		sync.Mutex
		seen map[Conflict]time.Time
		// worked is when members of an older history began to claim that they have a leader.
		// See oldLeaderConfirmed.
		worked time.Time
	}
	addresses atomic.Pointer[Addresses]
	// began is when Run began.
	began time.Time
	// refusedSince is when raft began to refuse writes because of a leadership
	// transfer.
	refusedSince atomic.Pointer[time.Time]
	// entries counts the committed entries that this member proposed.
	entries atomic.Uint64
}

// Started returns a channel that is closed when this member has read its own state
// from the disk and takes part in the group.
func (n *Node) Started() <-chan struct{} { return n.started }

// Identity returns the identity that this member was opened with.
func (n *Node) Identity() Identity { return n.cfg.Identity }

// Term returns the newest term that this member knows.
func (n *Node) Term() uint64 {
	if n.raft() == nil {
		return 0
	}
	return n.raft().CurrentTerm()
}

// CommitIndex returns the last committed entry that this member knows.
func (n *Node) CommitIndex() uint64 {
	if n.raft() == nil {
		return 0
	}
	return n.raft().CommitIndex()
}

// AppliedIndex returns the last entry that raft gave to the state machine. Compare it
// only with a CommitIndex. State().Index() returns the last entry that the state
// machine has applied, and counts only commands.
func (n *Node) AppliedIndex() uint64 {
	if n.raft() == nil {
		return 0
	}
	return n.raft().AppliedIndex()
}

func (n *Node) raft() *raft.Raft { return n.node.Load() }

// stop makes Run end with err. Only the first call has an effect.
func (n *Node) stop(err error) { channel.Offer(n.fatal, err) }

func (n *Node) stopped() bool {
	select {
	case <-n.done:
		return true
	default:
		return false
	}
}

// waitStarted blocks until raft has started. It returns ErrStopping during shutdown.
func (n *Node) waitStarted(ctx context.Context) error {
	if n.stopped() {
		return ErrStopping
	}
	select {
	case <-n.started:
		return nil
	case <-n.done:
		return ErrStopping
	case <-ctx.Done():
		return fmt.Errorf("wait for this member to start: %w", ctx.Err())
	}
}

// wait runs a blocking raft call and returns its error. If ctx ends first, wait returns
// ctx's error, and the call continues in the background.
func (n *Node) wait(ctx context.Context, doing string, call func() error) error {
	answer := make(chan error, 1)
	n.calls.Go(func() { answer <- call() })
	select {
	case err := <-answer:
		return err
	case <-ctx.Done():
		return fmt.Errorf("%s: %w", doing, ctx.Err())
	case <-n.gone:
		return fmt.Errorf("%s: %w", doing, ErrStopping)
	}
}

func (n *Node) server(id string) (Server, bool) {
	for _, s := range n.Servers() {
		if s.ID == id {
			return s, true
		}
	}
	return Server{}, false
}

// Servers returns the members in the newest Raft configuration that this member knows,
// in their order there. The configuration might not be committed yet.
func (n *Node) Servers() []Server {
	if n.raft() == nil {
		return nil
	}
	future := n.raft().GetConfiguration()
	if future.Error() != nil {
		return nil
	}
	return slice.Map(future.Configuration().Servers, func(s raft.Server) Server {
		return Server{ID: string(s.ID), Address: string(s.Address), Voter: s.Suffrage == raft.Voter}
	})
}

// Voters returns the ids of the members that have a vote.
func (n *Node) Voters() (ids []string) {
	for _, s := range n.Servers() {
		if s.Voter {
			ids = append(ids, s.ID)
		}
	}
	return ids
}

// leaderlessTimeout returns how long the leader must be missing before the group counts
// as leaderless. A normal election takes less time.
func (n *Node) leaderlessTimeout() time.Duration {
	return max(2*time.Second, removedAfter*n.timing.election)
}

// every calls f at an interval, until ctx ends or f returns an error.
func every(ctx context.Context, interval time.Duration, f func() error) error {
	for range channel.Values(ctx, time.Tick(interval)) {
		if err := f(); err != nil {
			return err
		}
	}
	return nil
}

// callGroup counts the goroutines that wait for raft's answers. Unlike with a
// sync.WaitGroup, new goroutines may start while Wait is running.
type callGroup struct {
	mu      sync.Mutex
	running int
	idle    *sync.Cond
}

func newCallGroup() *callGroup {
	c := &callGroup{}
	c.idle = sync.NewCond(&c.mu)
	return c
}

// Go runs f in a goroutine.
func (c *callGroup) Go(f func()) {
	c.mu.Lock()
	c.running++
	c.mu.Unlock()
	go func() {
		defer func() {
			c.mu.Lock()
			defer c.mu.Unlock()
			if c.running--; c.running == 0 {
				c.idle.Broadcast()
			}
		}()
		f()
	}()
}

// Wait waits until no goroutine is running.
func (c *callGroup) Wait() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for c.running > 0 {
		c.idle.Wait()
	}
}
