package leader

import (
	"cmp"
	"slices"
	"time"

	"roster/fsm"
	"roster/fsm/placement"
	"roster/server/internal/moment"
)

// The first placement waits until no new node has registered for Config.Quiet. The wait
// ends no later than maxFirstWait after the first registration.
const (
	defaultQuiet = 5 * time.Second
	maxFirstWait = 30 * time.Second
)

// tooEarly reports whether the first placement must wait, because nodes still register.
// It need not wait if every pool is full and further nodes would not change its size.
// Services that are placed too early must be moved later, a few nodes at a time.
func tooEarly(state *fsm.State, target *placement.Target, quiet time.Duration, now time.Time) bool {
	if filled(target) {
		return false
	}
	var first, last time.Time
	for _, n := range state.Nodes() {
		if len(n.GetAssignments()) > 0 {
			return false
		}
		at := n.GetRegisterTime().AsTime()
		first = moment.Earlier(cmp.Or(first, at), at)
		last = moment.Later(last, at)
	}
	return now.Sub(last) < quiet && now.Sub(first) < maxFirstWait
}

// filled reports whether every pool has all the nodes that it wants, and new nodes
// would not change that.
func filled(target *placement.Target) bool {
	return len(target.Shortages) == 0 && !slices.ContainsFunc(target.Sizes, func(size placement.PoolSize) bool { return size.Open })
}
