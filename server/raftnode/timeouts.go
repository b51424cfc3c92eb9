package raftnode

import (
	"context"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// If answers take longer than the timeouts of the profile, each election fails or each
// leadership ends at once, and nothing is ever committed. So a member doubles its timeouts
// while answers come too late, and shortens them again afterwards. Only answers count. A
// member that is dead or cut off sends none, so it does not slow down the next failover.

const (
	// longestTimeout limits the growth. It is below rpcWait, and twice this time is below
	// stuckAfter.
	longestTimeout = 4 * time.Second
	// lateWindow is how long a member remembers a late answer.
	lateWindow = 10 * time.Second
	// When thousands of agents report at once, Raft's messages wait behind theirs. So each node
	// beyond smallCluster adds perNode to the timeout of the profile.
	smallCluster = 1000
	perNode      = 250 * time.Microsecond
)

// adaptiveTimeout is the heartbeat timeout, election timeout and lease that are in force.
type adaptiveTimeout struct {
	mu sync.Mutex
	// base is the timeout of the profile, for the size of the cluster.
	base  time.Duration
	extra time.Duration
	// late is when the last late answer arrived.
	late time.Time
	// slowest is the longest wait since the window began.
	slowest time.Duration
	window  time.Time
}

func (a *adaptiveTimeout) current() time.Duration {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.base + a.extra
}

// setBase changes the shortest timeout, and reports whether it differs.
func (a *adaptiveTimeout) setBase(base time.Duration) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	before := a.base
	a.base, a.extra = base, max(0, min(a.extra, longestTimeout-base))
	return base != before
}

// timeoutFor returns the shortest timeout for a cluster with this many nodes.
func (t timing) timeoutFor(nodes int) time.Duration {
	return max(t.heartbeat, min(t.heartbeat+time.Duration(nodes-smallCluster)*perNode, longestTimeout))
}

// waited records a wait for a message, and reports whether it took the whole timeout.
func (a *adaptiveTimeout) waited(wait time.Duration) (late bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.slowest = max(a.slowest, wait)
	return wait >= a.base+a.extra
}

// grow records a late answer. It doubles the timeout if an earlier one was late too, and
// reports whether the timeout changed. Waits that overlap count once, since a single pause
// of a host delays all of them.
func (a *adaptiveTimeout) grow(since, now time.Time) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	if since.Before(a.late) {
		return false
	}
	again := since.Sub(a.late) < lateWindow
	a.late = now
	return again && a.set(min(2*(a.base+a.extra), longestTimeout), now)
}

// shrink ends a window that is over. It shortens the timeout to twice the longest wait in
// that window, and reports whether the timeout changed.
func (a *adaptiveTimeout) shrink(now time.Time) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	if now.Sub(a.window) < lateWindow {
		return false
	}
	needed := 2 * a.slowest
	a.slowest = 0
	return a.set(min(needed, a.base+a.extra), now)
}

// set changes the timeout, and begins a new window. The caller holds mu.
func (a *adaptiveTimeout) set(timeout time.Duration, now time.Time) (changed bool) {
	before := a.extra
	a.extra, a.window = max(0, timeout-a.base), now
	return a.extra != before
}

// answered is called for each answer to a heartbeat or to a vote request. This member has
// waited for it since the given time.
func (n *Node) answered(id raft.ServerID, since time.Time) {
	now := time.Now()
	if n.timeout.waited(now.Sub(since)) && n.raft() != nil && !n.majorityAnswersWithout(id) && n.timeout.grow(since, now) {
		n.applyTimeout()
		n.cfg.Logger.Warn("other members answer late; this member waits longer for them",
			"waited", now.Sub(since).Round(time.Millisecond), "timeout", n.timeout.current())
	}
}

// majorityAnswersWithout reports whether the group does not need the answers of member id.
func (n *Node) majorityAnswersWithout(id raft.ServerID) bool {
	voters, silent, prompt := n.Voters(), n.unanswered(), 0
	for _, voter := range voters {
		lasting, asked := silent[voter]
		if voter == n.cfg.Identity.ID || voter != string(id) && asked && lasting < n.timing.heartbeat/2 {
			prompt++
		}
	}
	return prompt > len(voters)/2
}

// shrinkTimeout follows the size of the cluster, and shortens the timeouts when messages are on
// time again.
func (n *Node) shrinkTimeout(ctx context.Context) error {
	return every(ctx, n.timing.heartbeat, func() error {
		if n.timeout.setBase(n.timing.timeoutFor(n.cfg.Machine.State().NodeCount())) {
			n.applyTimeout()
		}
		// A follower gets no answers, so it looks at the pauses between the leader's messages.
		if leader, known := n.Leader(); known && leader != n.cfg.Identity.ID {
			n.timeout.waited(time.Since(n.raft().LastContact()))
		}
		if n.timeout.shrink(time.Now()) {
			n.applyTimeout()
			n.cfg.Logger.Info("other members answer faster again", "timeout", n.timeout.current().Round(time.Millisecond))
		}
		return nil
	})
}

// applyTimeout gives raft the timeouts in force. It must be called when they change, and
// when the leader changes.
func (n *Node) applyTimeout() {
	n.configure(func(conf *raft.Config) {
		timeout := n.timeout.current()
		conf.HeartbeatTimeout, conf.ElectionTimeout, conf.LeaderLeaseTimeout = timeout, timeout, timeout
		if n.raft().State() == raft.Leader {
			// A leader derives the interval of its heartbeats from this value, and its followers
			// may still have the timeouts of the profile.
			conf.HeartbeatTimeout = n.timing.heartbeat
		}
	})
}
