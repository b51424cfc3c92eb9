// Package load keeps the figures that agents measure in the leader's memory: the newest ones of
// each node, their totals, and a bounded history. Nothing here reaches the Raft log. It must not
// know gRPC or sessions, and it takes the time as an argument.
//
// Begin reading at Board. Members call Accept for what an agent sends.
package load

import (
	"sync"
	"time"

	peerv1 "roster/proto/roster/peer/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/load/even"
)

// Interval returns the time between two samples, in a cluster with this heartbeat.
func Interval(heartbeat time.Duration) time.Duration { return heartbeat * 5 / 2 }

// Stride returns how many times as seldom the weights and the history of single nodes are renewed.
// Their cost grows with the number of nodes, and one node matters less among many.
func Stride(nodes int) int {
	if nodes > 1000 {
		return 3
	}
	return 1
}

// MaxAge returns the age at which figures are no longer used.
func MaxAge(heartbeat time.Duration) time.Duration { return max(15*time.Second, 3*Interval(heartbeat)) }

// Board has the figures of one leader's term. It is safe for concurrent use.
type Board struct {
	maxAge time.Duration

	// mu is never held for long, since relays wait for it.
	mu     sync.Mutex
	newest map[string]received // by node

	// sampling protects the fields below.
	sampling sync.RWMutex
	// began is the time of the first sample.
	began   time.Time
	samples int
	history history
	scaled  scaled
	// evening is the last decision about the sessions of the nodes. It is never changed, only replaced.
	evening even.Decision
}

// received has the figures of a node. They are never changed.
type received struct {
	figures []*v1.Figure
	at      time.Time
}

// NewBoard returns an empty board for a cluster with this heartbeat.
func NewBoard(heartbeat time.Duration) *Board {
	return &Board{maxAge: MaxAge(heartbeat), newest: make(map[string]received)}
}

// Put stores the figures in a relay message, unless a node has newer ones.
func (b *Board) Put(all []*peerv1.NodeFigures, now time.Time) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, n := range all {
		if at := now.Add(-max(0, n.GetAgeDuration().AsDuration())); !at.Before(b.newest[n.GetNode()].at) {
			b.newest[n.GetNode()] = received{n.GetFigures(), at}
		}
	}
}

// Figures returns the figures of a node, or nil if they are too old. They may include services
// that are not ready. Callers must not change them.
func (b *Board) Figures(node string, now time.Time) []*v1.Figure {
	b.mu.Lock()
	defer b.mu.Unlock()
	if r := b.newest[node]; now.Sub(r.at) <= b.maxAge {
		return r.figures
	}
	return nil
}

// All is like Figures for all nodes that have some, by node. It forgets those that are too old.
func (b *Board) All(now time.Time) map[string][]*v1.Figure {
	b.mu.Lock()
	defer b.mu.Unlock()
	all := make(map[string][]*v1.Figure, len(b.newest))
	for node, r := range b.newest {
		if now.Sub(r.at) > b.maxAge {
			delete(b.newest, node)
		} else if len(r.figures) > 0 {
			all[node] = r.figures
		}
	}
	return all
}

// PutEvening stores a decision about the sessions of the nodes.
func (b *Board) PutEvening(d even.Decision) {
	b.sampling.Lock()
	defer b.sampling.Unlock()
	b.evening = d
}
