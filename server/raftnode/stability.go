package raftnode

import (
	"fmt"
	"sync"
	"time"
)

// StabilityWindow is the time over which a member counts changes of leadership, and remembers how
// late heartbeats were.
const StabilityWindow = 10 * time.Minute

// away is the longest pause that recordPause counts. A longer pause means that the
// member was down, not slow.
const away = 3 * time.Second

// stability holds recent measurements of leader changes and of answer delays.
type stability struct {
	mu sync.Mutex
	// changes are the times at which another term got a leader.
	changes []time.Time
	term    uint64
	// slowest holds the longest pause between two answers of a peer: [0] for the current
	// half of StabilityWindow, and [1] for the previous half.
	slowest [2]time.Duration
	began   time.Time
}

// recordLeader records that a term has a leader. The first known leader is not a change.
func (p *stability) recordLeader(term uint64, now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.term != 0 && term > p.term {
		p.changes = append(p.recent(now), now)
	}
	p.term = max(p.term, term)
}

func (p *stability) recent(now time.Time) []time.Time {
	for len(p.changes) > 0 && now.Sub(p.changes[0]) > StabilityWindow {
		p.changes = p.changes[1:]
	}
	return p.changes
}

// recordPause records the pause between two answers of a member.
func (p *stability) recordPause(pause time.Duration, now time.Time) {
	if pause > away {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.rotate(now)
	p.slowest[0] = max(p.slowest[0], pause)
}

func (p *stability) rotate(now time.Time) {
	if gone := now.Sub(p.began); gone > StabilityWindow/2 {
		p.slowest[1], p.slowest[0], p.began = p.slowest[0], 0, now
		if gone > StabilityWindow {
			p.slowest[1] = 0
		}
	}
}

// Pace returns the number of leader changes within StabilityWindow, and the longest
// pause between two answers of a peer. Only leaders and candidates measure pauses, so
// slowest is 0 on a member that was a follower all the time.
func (n *Node) Pace() (changes int, slowest time.Duration) {
	if n.raft() == nil {
		return 0, 0
	}
	return n.transport.stability.summary(time.Now())
}

func (p *stability) summary(now time.Time) (changes int, slowest time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.rotate(now)
	return len(p.recent(now)), max(p.slowest[0], p.slowest[1])
}

// FittingProfile returns the `roster server` flags for a heartbeat timeout that is at
// least twice slowest. It never suggests the lan profile.
func FittingProfile(slowest time.Duration) string {
	if 2*slowest <= relaxedHeartbeat {
		return "--profile relaxed"
	}
	// The heartbeat timeout of the wan profile is ten round trips.
	return fmt.Sprintf("--profile wan --round-trip %d", (2*slowest).Milliseconds()/10+1)
}
