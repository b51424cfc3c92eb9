package raftnode

import (
	"slices"
	"sync"
	"time"
)

// periodsKept is how many periods a member remembers. A new one begins when all members
// have restarted, or when the group had no leader for a while.
const periodsKept = 8

// period is a time in which a group had a leader, in milliseconds since 1970.
type period struct{ since, last uint64 }

// leaderPeriods are the latest periods in which this member's group had a leader.
// Elections do not interrupt a period.
type leaderPeriods struct {
	mu sync.Mutex
	// earlier are the periods before the latest one, oldest first.
	earlier     []period
	since, last time.Time
	// ongoing means that the latest period has not ended.
	ongoing bool
}

// record stores whether the group has a leader now, and reports whether a period is
// ongoing. A period ends when the group has had no leader for longer than patience.
func (w *leaderPeriods) record(leader bool, now time.Time, patience time.Duration) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	switch {
	case leader && (!w.ongoing || now.Sub(w.last) > patience): // the process may have been suspended
		w.earlier = w.all()
		w.since, w.last, w.ongoing = now, now, true
	case leader:
		w.last = now
	case now.Sub(w.last) > patience:
		w.ongoing = false
	}
	return w.ongoing
}

// all returns the periods, oldest first. The caller holds mu.
func (w *leaderPeriods) all() []period {
	all := slices.Clone(w.earlier)
	if !w.since.IsZero() {
		all = append(all, period{uint64(max(1, w.since.UnixMilli())), uint64(max(1, w.last.UnixMilli()))})
	}
	return all[max(0, len(all)-periodsKept):]
}

func (w *leaderPeriods) times() []period {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.all()
}

// covers reports whether one leader period includes the start of the epoch and the given
// duration after it. The epoch's number is its start time in Unix milliseconds.
func (w *leaderPeriods) covers(epoch uint64, while time.Duration) bool {
	return slices.ContainsFunc(w.times(), func(p period) bool {
		return p.since < epoch && epoch+uint64(while.Milliseconds()) <= p.last
	})
}

// leaderSince updates n.periods and returns the start of the ongoing period, in Unix
// milliseconds. It returns 0 if the group has had no leader for leaderlessTimeout.
func (n *Node) leaderSince() uint64 {
	_, leader := n.Leader()
	if !n.periods.record(leader, time.Now(), n.leaderlessTimeout()) {
		return 0
	}
	periods := n.periods.times()
	return periods[len(periods)-1].since
}
