package session

import (
	"slices"
	"sync"
	"time"

	"roster/fsm"
	"roster/fsm/record"
	"roster/internal/traffic"
	v1 "roster/proto/roster/v1"
)

// countsPause is how many times as long as a count took the next count waits. It bounds the
// processor time for counts in a large cluster whose state changes all the time.
const countsPause = 50

// trafficCounts has the newest counts for all sessions of a hub.
type trafficCounts struct {
	mu     sync.Mutex
	counts traffic.Counts
	index  uint64
	until  time.Time
	// later are the drains that the counts know.
	later  *laterDrains
	drains drainsCache
}

func (t *trafficCounts) of(state *fsm.State) traffic.Counts {
	t.mu.Lock()
	defer t.mu.Unlock()
	if began, later := time.Now(), t.drains.of(state); (t.index != state.LoopIndex() || t.later != later) && !began.Before(t.until) {
		nodes := state.Nodes()
		t.counts, t.index, t.later = traffic.Count(nodes), state.LoopIndex(), later
		if later != nil {
			t.counts = t.counts.WithLeaving(nodes, later.has)
		}
		t.until = time.Now().Add(countsPause * time.Since(began))
	}
	return t.counts
}

// refusedServices returns the services for which a node must refuse new clients now. A member without
// a leader may have an old state, so it confirms nothing.
func (h *Hub) refusedServices(state *fsm.State, n *v1.Node) []*v1.RefusedService {
	if !slices.ContainsFunc(n.GetReports(), record.Fails) || state.SafeMode() != nil || !h.cfg.HasLeader() {
		return nil
	}
	return h.traffic.of(state).Refused(n, state.Freezes(), state.Effective().GetPolicy().GetDownAfter().AsDuration(), state.Later(h.cfg.Clock()))
}
