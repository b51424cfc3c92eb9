package raftnode

import (
	"fmt"
	"sync"
	"time"
)

// StabilityWindow is the time over which a member counts changes of leadership, and remembers how
// late heartbeats were.
const StabilityWindow = 10 * time.Minute

// away is how long another member may be silent before it counts as away. A longer
// silence does not show how quickly members answer.
const away = 3 * time.Second

// stability is what a member measured about its group lately.
type stability struct {
	mu sync.Mutex
	// changes are the times at which another term got a leader.
	changes []time.Time
	term    uint64
	// slowest are the longest pauses between two answers of another member while this one
	// led. The first is for the current half of StabilityWindow, the second for the half before it.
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

// Pace returns how often leadership changed lately, and the longest pause between two
// answers of another member while this one led. The pause is 0 if this one did not
// lead.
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

// FittingProfile returns the flags of `roster server` for timeouts that are twice as long
// as the longest pause that was measured, and longer than those of lan.
func FittingProfile(slowest time.Duration) string {
	if 2*slowest <= relaxedHeartbeat {
		return "--profile relaxed"
	}
	// The profile wan waits for ten round trips.
	return fmt.Sprintf("--profile wan --round-trip %d", (2*slowest).Milliseconds()/10+1)
}
