package link

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"roster/agent/decide"
	"roster/agent/link/setfile"
	v1 "roster/proto/roster/v1"
)

// Reasons for not accepting a set.
var (
	// errOlder means that the agent already has a newer set.
	errOlder = errors.New("older than the current set")
	// errHeld means that the agent already has this set.
	errHeld = errors.New("same as the current set")
)

// HeldSet holds the newest set and the goal of each daemon. The function replaces
// decides whether another set may replace the held set.
type HeldSet struct {
	mu     sync.Mutex
	set    *v1.AssignmentSet // nil if there is none
	goals  map[string]*heldGoal
	limits changeLimits
	serial uint64
}

// newHeldSet returns a HeldSet without a set. observes is true if the config sets
// observe mode. The first set overrides this value.
func newHeldSet(claims []*v1.ServiceClaim, observes bool) *HeldSet {
	h := &HeldSet{goals: make(map[string]*heldGoal), limits: changeLimits{observe: observes}}
	for _, c := range claims {
		g := h.goals[c.GetDaemon()]
		if g == nil {
			g = &heldGoal{mode: c.GetChangeMode(), supersede: func() {}}
			h.goals[c.GetDaemon()] = g
		}
		g.claims = append(g.claims, c)
	}
	h.updateGoals()
	return h
}

// version returns the version of the held set, or zero if no set is held.
func (h *HeldSet) version() version { return versionOf(h.Newest()) }

// Newest returns the held set, or nil. It must not be changed.
func (h *HeldSet) Newest() *v1.AssignmentSet {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.set
}

// validate returns why a set must not be accepted, or nil if it may be.
func (h *HeldSet) validate(set *v1.AssignmentSet) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(set.GetAssignments()) == 0 && !set.GetEmpty() {
		return setfile.ErrUnmarkedEmpty
	}
	switch same := versionOf(set) == versionOf(h.set); {
	case h.set == nil || replaces(set, h.set):
		return nil
	case same && sameConditions(set, h.set):
		return errHeld
	case same:
		return nil
	}
	return fmt.Errorf("%w: %s, held is %s", errOlder, versionOf(set), versionOf(h.set))
}

// sameConditions compares the parts of two sets that can change without a new version. Freezes
// never count as the same, since each set says how long they still last.
func sameConditions(a, b *v1.AssignmentSet) bool {
	sameFlags := a.GetObserve() == b.GetObserve() && a.GetKeepQueue() == b.GetKeepQueue() && a.GetDrain() == b.GetDrain()
	sameTasks := slices.Equal(a.GetPlacedTasks(), b.GetPlacedTasks()) && slices.Equal(a.GetStandbyTasks(), b.GetStandbyTasks())
	return sameFlags && sameTasks && len(a.GetFreezes())+len(b.GetFreezes()) == 0
}

// replace replaces the held set with one that validate has accepted.
func (h *HeldSet) replace(set *v1.AssignmentSet, r changeLimits) {
	h.mu.Lock()
	defer h.mu.Unlock()
	r.host = h.limits.host
	h.set, h.limits = proto.CloneOf(set), r
	h.updateGoals()
}

// updateGoals derives the goals from the set and the limits. It interrupts each worker
// whose goal has changed.
func (h *HeldSet) updateGoals() {
	h.serial++
	for _, g := range h.goals {
		next := decide.Goal{
			Known: h.set != nil, Services: g.requests(h.set, h.limits),
			NodeDrains: h.set.GetDrain(), StopsDaemon: h.set.GetStopDaemons(), KeepsQueue: h.set.GetKeepQueue(),
		}
		if !next.Equal(g.Goal) {
			g.supersede()
			next.Serial, next.Set = h.serial, versionOf(h.set).String()
			g.Goal = next
			g.current, g.supersede = context.WithCancel(context.Background())
		}
	}
}

// UpdateFreezes stores the reason in the host's freeze file ("" if there is no file)
// and removes freezes that have ended. It returns the ended freezes, and
// whether the reason changed.
func (h *HeldSet) UpdateFreezes(host string, now time.Time) (over []*v1.FrozenServices, changed bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	r := &h.limits
	changed = r.host != host
	r.host = host
	r.freezes = slices.DeleteFunc(slices.Clone(r.freezes), func(f freeze) bool {
		ended := !now.Before(f.until)
		if ended {
			over = append(over, f.FrozenServices)
		}
		return ended
	})
	if changed || len(over) > 0 {
		h.updateGoals()
	}
	return over, changed
}

// Acts reports whether the agent should start and stop services, and not only observe.
func (h *HeldSet) Acts() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return !h.limits.observe
}

// IsPlaced implements daemon.Spec.Placed.
func (h *HeldSet) IsPlaced(service string) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Contains(h.set.GetPlacedTasks(), service)
}

// GoalOf returns the goal of a daemon, and a context that ends when the goal changes.
func (h *HeldSet) GoalOf(daemon string) (decide.Goal, context.Context) {
	h.mu.Lock()
	defer h.mu.Unlock()
	g := h.goals[daemon]
	return g.Goal, g.current
}

// IsCurrent reports whether a goal is still current. It is called immediately
// before a change.
func (h *HeldSet) IsCurrent(daemon string, was decide.Goal) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.goals[daemon].Serial == was.Serial
}

// restarts returns the services that will restart if a set is accepted, and the
// serial of the newest goal before that set. Services that the agent may not
// change are not restarted.
func (h *HeldSet) restarts(set *v1.AssignmentSet, r changeLimits) (services []string, serial uint64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	r.host = h.limits.host
	for _, g := range h.goals {
		changes, forbidden := h.set == nil, false
		next := g.requests(set, r)
		for _, c := range g.claims {
			name, asked := c.GetName(), next[c.GetName()]
			changes = changes || (asked.Wanted == 0) != (g.Services[name].Wanted == 0)
			forbidden = forbidden || asked.Blocked != decide.Restraint{} || c.GetNeverStop() && g.Services[name].Wanted == v1.Wanted_WANTED_SERVING
		}
		if changes && !forbidden && g.mode == v1.ChangeMode_CHANGE_MODE_RESTART {
			services = slices.AppendSeq(services, maps.Keys(next))
		}
	}
	return services, h.serial
}

func (h *HeldSet) mode(daemon string) v1.ChangeMode {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.goals[daemon].mode
}

// setMode stores the change mode of a daemon, and reports whether the mode has changed.
func (h *HeldSet) setMode(daemon string, mode v1.ChangeMode) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	g := h.goals[daemon]
	changed := g.mode != mode
	g.mode = mode
	return changed
}

// MayEndUsers reports whether the agent neither observes nor has a freeze file.
func (h *HeldSet) MayEndUsers() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return !h.limits.observe && h.limits.host == ""
}
