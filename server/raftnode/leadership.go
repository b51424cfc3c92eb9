package raftnode

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"roster/server/channel"
	"roster/server/moment"
)

// leadership is one period in which this member is the leader.
type leadership struct {
	// ctx ends with the leadership.
	ctx context.Context
	end context.CancelFunc
	// ready is closed when all entries of earlier terms are applied here, and the
	// first commands of a new cluster are done.
	ready chan struct{}
	// term is set before ready is closed.
	term uint64
}

// leadershipState holds the current leadership of this member. It keeps only the newest value:
// a slow watcher misses the values in between.
type leadershipState struct {
	mu      sync.Mutex
	current *leadership
	changed chan struct{}
	closed  bool
	// leaderless is when the time without a known leader began. Zero: a leader is known.
	leaderless time.Time
}

func newLeadershipState() *leadershipState {
	return &leadershipState{changed: make(chan struct{}), leaderless: time.Now()}
}

// drain reads raft's notices about leadership until quit is closed. Raft waits until
// each notice is read. So this goroutine must not call raft or wait for anything.
func (t *leadershipState) drain(notices <-chan bool, quit <-chan struct{}) {
	for {
		select {
		case leads := <-notices:
			t.notice(leads)
		case <-quit:
			return
		}
	}
}

// notice ends the current leadership, and begins a new one if this member leads. If
// raft reports twice in a row that this member leads, it lost the leadership in
// between.
func (t *leadershipState) notice(leads bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.current != nil {
		t.current.end()
		t.current = nil
	}
	if leads && !t.closed {
		ctx, end := context.WithCancel(context.Background())
		t.current = &leadership{ctx: ctx, end: end, ready: make(chan struct{})}
	}
	t.signal()
}

// announce wakes the callers that wait for a change of the leader.
func (t *leadershipState) announce(leader string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	switch {
	case leader != "":
		t.leaderless = time.Time{}
	case t.leaderless.IsZero():
		t.leaderless = time.Now()
	}
	t.signal()
}

func (t *leadershipState) signal() {
	close(t.changed)
	t.changed = make(chan struct{})
}

// now returns the current leadership, or nil if this member does not lead. The
// channel is closed when the leadership or the known leader changes.
func (t *leadershipState) now() (*leadership, <-chan struct{}) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.current, t.changed
}

// close ends the current leadership, and prevents new ones.
func (t *leadershipState) close() {
	t.mu.Lock()
	t.closed = true
	t.mu.Unlock()
	t.notice(false)
}

// Leader returns the id of the leader, as far as this member knows.
func (n *Node) Leader() (id string, ok bool) {
	if n.raft() == nil || n.Term() < n.heardTerm.Load() {
		return "", false
	}
	_, leader := n.raft().LeaderWithID()
	return string(leader), leader != ""
}

// Leaderless returns for how long this member has known no leader. It is 0 if it knows
// one.
func (n *Node) Leaderless() time.Duration {
	if _, ok := n.Leader(); ok {
		return 0
	}
	n.leadership.mu.Lock()
	defer n.leadership.mu.Unlock()
	if n.leadership.leaderless.IsZero() {
		return 0 // the leader was lost just now
	}
	return time.Since(n.leadership.leaderless)
}

// LeaderChanged returns a channel that is closed when the leader changes, as far as
// this member knows. Call it before Leader, so that no change is missed.
func (n *Node) LeaderChanged() <-chan struct{} {
	_, changed := n.leadership.now()
	return changed
}

// Lead runs f whenever this member is the leader. It returns when ctx ends, when the
// node stops, or when f returns an error while this member still leads. The context
// of f ends with the leadership, and Lead waits for f before it runs f again. When f
// begins, all writes that were acknowledged in earlier terms are applied here. If f
// returns nil, it runs again only at the next leadership.
func (n *Node) Lead(ctx context.Context, f func(ctx context.Context, term uint64) error) error {
	for {
		current, changed := n.leadership.now()
		if current == nil {
			select {
			case <-changed:
				continue
			case <-ctx.Done():
				return nil
			case <-n.done:
				return nil
			}
		}
		select {
		case <-current.ready:
			if err := lead(ctx, current, f); err != nil {
				return err
			}
		case <-current.ctx.Done():
		case <-ctx.Done():
			return nil
		}
		if !channel.Wait(ctx, current.ctx.Done()) {
			return nil
		}
	}
}

// lead runs f during one leadership. It ignores f's error after the leadership or ctx
// has ended, since the cancellation probably caused the error.
func lead(ctx context.Context, r *leadership, f func(context.Context, uint64) error) error {
	inner, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(r.ctx, cancel)()
	if r.ctx.Err() != nil {
		return nil
	}
	err := f(inner, r.term)
	if inner.Err() != nil {
		return nil
	}
	return err
}

// transferRefused records whether raft refused a write because of a leadership transfer.
// After an interrupted transfer, raft may refuse writes forever, even after a new
// election. So the member stops if the refusals last longer than stuckAfter.
func (n *Node) transferRefused(err error) {
	if !errors.Is(err, raft.ErrLeadershipTransferInProgress) {
		n.refusedSince.Store(nil)
		return
	}
	now := time.Now()
	if !n.refusedSince.CompareAndSwap(nil, &now) {
		if since := n.refusedSince.Load(); since != nil && now.Sub(*since) > stuckAfter {
			n.stop(fmt.Errorf("%w: this leader refuses every write since %s. Fix: start this member again; its data is kept",
				ErrTransferStuck, since.UTC().Format(time.RFC3339)))
		}
	}
}

// readyLeadership waits until the current leadership is ready, and returns it.
func (n *Node) readyLeadership(ctx context.Context) (*leadership, error) {
	current, _ := n.leadership.now()
	if current == nil {
		return nil, n.notLeader()
	}
	select {
	case <-current.ready:
		return current, nil
	case <-current.ctx.Done():
		return nil, n.notLeader()
	case <-ctx.Done():
		return nil, fmt.Errorf("wait for leadership: %w", ctx.Err())
	}
}

func (n *Node) notLeader() error {
	if n.stopped() {
		return ErrStopping
	}
	if id, ok := n.Leader(); ok && id != n.cfg.Identity.ID {
		return fmt.Errorf("%w: member %s leads", ErrNotLeader, id)
	}
	return fmt.Errorf("%w: no leader is known", ErrNotLeader)
}

// mayRequestVotes reports whether this member may ask for votes. A member would be a bad
// leader if most peers cannot reach it, or if it must still apply committed entries, which
// can take seconds after a restart. So it waits for leaderlessTimeout, to let another
// member win the election. Then it asks anyway, in case no other member can lead.
func (n *Node) mayRequestVotes() bool {
	heard, behind := n.began, false
	if r := n.raft(); r != nil {
		heard, behind = moment.Later(heard, r.LastContact()), !n.hasApplied(r.CommitIndex())
	}
	unreached := n.cfg.Unreached != nil && n.cfg.Unreached()
	return !behind && !unreached || time.Since(heard) >= n.leaderlessTimeout()
}

// leading is like readyLeadership, but first waits until raft has started.
func (n *Node) leading(ctx context.Context) (*leadership, error) {
	if err := n.waitStarted(ctx); err != nil {
		return nil, err
	}
	return n.readyLeadership(ctx)
}

// LeaderContact returns when this follower last heard a leader. It is zero before Raft has started.
func (n *Node) LeaderContact() time.Time {
	if r := n.raft(); r != nil {
		return r.LastContact()
	}
	return time.Time{}
}

// quietLeader is how long a follower with a long election timeout may hear nothing from its leader.
// Its agents then still have the time to find another member before the default down_after.
const quietLeader = 2 * time.Second

// HearsLeader reports whether this member leads, or has heard its leader lately. With members that
// are far apart, Leader names a leader for many seconds after this member was cut off.
func (n *Node) HearsLeader() bool {
	leader, known := n.Leader()
	if !known || leader == n.cfg.Identity.ID || 2*n.timing.heartbeat <= quietLeader {
		return known
	}
	// The leader sends a heartbeat at least five times in a timeout.
	return time.Since(n.raft().LastContact()) < max(quietLeader, 2*n.timing.heartbeat/5)
}
