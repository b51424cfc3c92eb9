package raftnode

import (
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// After its start, a member applies its log again, so its state passes through the cluster's past. That can
// take minutes. This file tells such a state from a current one, without a call to the leader.

// lagLimit is how old a state may be while the member still counts as current. A healthy follower
// needs a few milliseconds to apply an entry.
const lagLimit = time.Second

// commitMark says up to which entry the log was committed at a time.
type commitMark struct {
	index uint64
	at    time.Time
}

// stateAge has what a member knows about the age of its state. All indexes are 0 until the first mark.
type stateAge struct {
	mu sync.Mutex
	// newest is the leader's last mark.
	newest commitMark
	// awaited is the mark of the last check. Under load, the newest one may never be applied in time.
	awaited commitMark
	// reached is the last mark that the state is known to have.
	reached commitMark
}

// hear records the commit index in a message of the leader.
func (a *stateAge) hear(index uint64, at time.Time) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if index > 0 && index >= a.newest.index {
		a.newest = commitMark{index, at}
	}
}

// check returns when the state was last current, and whether it lacks entries that are known to be
// committed. The time is zero if the state has not been current since the start.
func (a *stateAge) check(hasApplied func(index uint64) bool) (current time.Time, lacks bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	has := func(mark commitMark) bool { return mark.index <= a.reached.index || hasApplied(mark.index) }
	switch {
	case has(a.newest):
		a.reached, a.awaited = a.newest, a.newest
	case has(a.awaited):
		a.reached, a.awaited = a.awaited, a.newest
	}
	return a.reached.at, a.reached.index < a.newest.index
}

// checkState is stateAge.check for this member.
func (n *Node) checkState() (current time.Time, lacks bool) {
	r := n.raft()
	if r == nil {
		return time.Time{}, false
	}
	switch leader, known := n.Leader(); {
	case leader == n.cfg.Identity.ID && r.State() == raft.Leader:
		n.age.hear(r.CommitIndex(), time.Now())
	case known && n.stream == nil: // in memory, no port records the leader's messages
		n.age.hear(r.CommitIndex(), r.LastContact())
	}
	return n.age.check(n.hasApplied)
}

// WasCurrent reports whether this member's state has been current at some time since its start.
func (n *Node) WasCurrent() bool {
	current, _ := n.checkState()
	return !current.IsZero()
}

// StateAge returns how long ago this member's state was last known to be current. It returns false for a
// state without any entry.
func (n *Node) StateAge() (age time.Duration, known bool) {
	current, _ := n.checkState()
	return n.ageSince(current)
}

// ageSince also looks at the newest applied entry, since the state was current when that was written.
func (n *Node) ageSince(current time.Time) (age time.Duration, known bool) {
	written := n.replica.latest()
	if written.IsZero() {
		return 0, false
	}
	age = max(0, n.cfg.Now().Sub(written))
	if !current.IsZero() {
		age = min(age, time.Since(current))
	}
	return age, true
}

// CatchingUp reports whether this member's state has not been current since the start, or has lacked
// committed entries for more than a second.
func (n *Node) CatchingUp() bool {
	current, lacks := n.checkState()
	if current.IsZero() {
		return true
	}
	age, _ := n.ageSince(current)
	return lacks && age > lagLimit
}
