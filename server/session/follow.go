package session

import (
	"context"
	"maps"
	"runtime"
	"slices"
	"sync"
	"time"

	"roster/fsm"
	"roster/internal/health"
	"roster/internal/node"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/status/review"
	"roster/server/trust/authority"
)

// wakeAtOnce is how many sessions follow wakes before it lets other goroutines run. Thousands of
// runnable goroutines would delay Raft's heartbeats, and cause an election.
const wakeAtOnce = 32

// spareSenders is how many goroutines wait to send the sets of the sessions that follow wakes.
const spareSenders = 2 * wakeAtOnce

// follow wakes the sessions whose set may have changed since last, until ctx ends.
func (h *Hub) follow(ctx context.Context, last *fsm.State) {
	for range spareSenders {
		go h.spare.serve(ctx)
	}
	for state := range h.cfg.Machine.States(ctx) {
		for i, l := range h.concerned(last, state) {
			if l.wake(); i%wakeAtOnce == wakeAtOnce-1 {
				runtime.Gosched()
			}
		}
		last = state
	}
}

// concerned returns the sessions that the changes between two states concern.
func (h *Hub) concerned(before, after *fsm.State) (all []*sessionEntry) {
	if before.LoopIndex() == after.LoopIndex() {
		return nil // at most labels have changed, and no set depends on those
	}
	everyone := before.Cluster().GetEpoch() != after.Cluster().GetEpoch() || !slices.Equal(before.Freezes(), after.Freezes())
	changed, removed := after.ChangedNodes(before.Index())
	var witnesses []string
	for _, n := range changed {
		if health.IsSilent(n) && !health.IsSilent(before.Node(n.GetId())) {
			witnesses = append(witnesses, h.cfg.Backends.Witnesses(after).Of[n.GetId()]...)
		}
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	add := func(node string) {
		if l := h.sessions[node]; l != nil {
			all = append(all, l)
			h.changes.note(node) // its record may no longer have its report
		}
	}
	for _, n := range changed {
		add(n.GetId())
	}
	for _, n := range removed {
		add(n.GetId())
	}
	for _, id := range witnesses {
		if l := h.sessions[id]; l != nil {
			all = append(all, l)
		}
	}
	for _, t := range after.UserTables() {
		if t != before.UserTable(t.GetStore()) {
			for _, host := range t.GetHosts() {
				add(host.GetNode())
			}
		}
	}
	if everyone {
		return slices.Collect(maps.Values(h.sessions))
	}
	// A refusal depends on the node's peers, and must end as soon as they fail too.
	return slices.AppendSeq(all, maps.Keys(h.refusing))
}

// While a large wave goes out, its first agents already report. A report costs all members more
// than a set costs one, so reports wait until the last agents have their sets.
const (
	// A member that has sent manySets sets, each within setGap of the last, sends a large wave.
	manySets = 100
	setGap   = 100 * time.Millisecond
	// reportsWaitAtMost limits the wait of a report.
	reportsWaitAtMost = time.Second
)

// setRate knows whether a member sends a large wave.
type setRate struct {
	mu    sync.Mutex
	last  time.Time
	count int
}

func (r *setRate) note(now time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if now.Sub(r.last) > setGap {
		r.count = 0
	}
	r.last, r.count = now, r.count+1
}

// wait returns how long a report should wait now, or 0.
func (r *setRate) wait(now time.Time) time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.count < manySets {
		return 0
	}
	return max(0, setGap-now.Sub(r.last))
}

// common is what all sessions read from one state. It never changes.
type common struct {
	state       *fsm.State
	freezes     []*v1.Freeze
	members     []string
	authorities *storev1.Authorities
	trust       uint32
	// These functions read all nodes at their first call.
	storeUsers  func() node.StoreUsers
	taskHolders func() health.TaskHolders
	pushSenders func() []*v1.Node
	passes      func() health.Passes
	domains     func() review.Domains
	badFiles    func() map[string][]string
	granted     func() []string
	callers     func() *v1.Callers
	mayEvenOut  func() map[health.Group]bool
}

// commonNow returns the common part of the newest state.
func (h *Hub) commonNow() *common {
	state, last := h.cfg.Machine.State(), h.common.Load()
	if last != nil && last.state == state {
		return last
	}
	next := &common{state: state, freezes: state.Freezes(), members: state.MemberAddresses(), authorities: state.Authorities()}
	next.storeUsers = sync.OnceValue(func() node.StoreUsers { return node.UsersOfStores(state.Nodes()) })
	next.taskHolders = sync.OnceValue(func() health.TaskHolders { return health.HoldersOfTasks(state.Nodes()) })
	next.pushSenders = sync.OnceValue(func() []*v1.Node { return health.PushSenders(state.Nodes()) })
	next.passes = sync.OnceValue(func() health.Passes { return health.FindPasses(state.Nodes()) })
	next.domains = sync.OnceValue(func() review.Domains { return review.FailingDomains(state.Nodes()) })
	next.badFiles = sync.OnceValue(func() map[string][]string { return badFiles(state.Nodes()) })
	next.granted = sync.OnceValue(func() []string { return grantedNodes(state) })
	next.callers = sync.OnceValue(func() *v1.Callers { return callersIn(state) })
	next.mayEvenOut = sync.OnceValue(func() map[health.Group]bool { return groupsWithoutHold(state, state.Later(h.cfg.Clock())) })
	if last != nil && last.authorities == next.authorities {
		next.trust = last.trust
	} else {
		next.trust = authority.TrustHash(next.authorities)
	}
	h.common.Store(next)
	return next
}
