package agent

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"roster/agent/internal/decide"
	v1 "roster/proto/roster/v1"
)

// Reasons for not accepting a set.
var (
	// errOlder means that the agent already has a newer set.
	errOlder = errors.New("older than the current set")
	// errHeld means that the agent already has this set.
	errHeld = errors.New("same as the current set")
	// errUnmarkedEmpty means that the set has no assignments but is not marked as
	// empty. Such a set may be a mistake.
	errUnmarkedEmpty = errors.New("the set has no assignments but is not marked as empty")
)

// heldSet holds the newest set and the task of each daemon. The function replaces
// decides whether another set may replace the held set.
type heldSet struct {
	mu     sync.Mutex
	set    *v1.AssignmentSet // nil if there is none
	tasks  map[string]*heldTask
	limits changeLimits
	serial uint64
}

// newHeldSet returns a heldSet without a set. observes is true if the config sets
// observe mode. The first set overrides this value.
func newHeldSet(claims []*v1.ServiceClaim, observes bool) *heldSet {
	h := &heldSet{tasks: make(map[string]*heldTask), limits: changeLimits{observe: observes}}
	for _, c := range claims {
		t := h.tasks[c.GetDaemon()]
		if t == nil {
			t = &heldTask{mode: c.GetChangeMode(), supersede: func() {}}
			h.tasks[c.GetDaemon()] = t
		}
		t.claims = append(t.claims, c)
	}
	h.updateTasks()
	return h
}

// version returns the version of the held set, or zero if no set is held.
func (h *heldSet) version() version { return versionOf(h.newest()) }

func (h *heldSet) newest() *v1.AssignmentSet {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.set
}

// validate returns why a set must not be accepted, or nil if it may be.
func (h *heldSet) validate(set *v1.AssignmentSet) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(set.GetAssignments()) == 0 && !set.GetEmpty() {
		return errUnmarkedEmpty
	}
	switch same := versionOf(set) == versionOf(h.set); {
	case h.set == nil || replaces(set, h.set):
		return nil
	case same && set.GetObserve() == h.set.GetObserve() && len(set.GetFreezes())+len(h.set.GetFreezes()) == 0 &&
		slices.Equal(set.GetPlacedTasks(), h.set.GetPlacedTasks()) && slices.Equal(set.GetStandbyTasks(), h.set.GetStandbyTasks()):
		return errHeld
	case same:
		return nil // the assignments are the same, but the mode, the freezes or the facts about tasks may differ
	}
	return fmt.Errorf("%w: %s, held is %s", errOlder, versionOf(set), versionOf(h.set))
}

// replace replaces the held set with one that validate has accepted.
func (h *heldSet) replace(set *v1.AssignmentSet, r changeLimits) {
	h.mu.Lock()
	defer h.mu.Unlock()
	r.host = h.limits.host
	h.set, h.limits = proto.CloneOf(set), r
	h.updateTasks()
}

// updateTasks derives the tasks from the set and the limits. It interrupts each worker
// whose task has changed.
func (h *heldSet) updateTasks() {
	h.serial++
	for _, t := range h.tasks {
		next := decide.Task{Known: h.set != nil, StopsDaemon: h.set.GetStopDaemons(), Services: t.requests(h.set, h.limits)}
		if !next.Equal(t.Task) {
			t.supersede()
			t.task = task{next, versionOf(h.set), h.serial}
			t.current, t.supersede = context.WithCancel(context.Background())
		}
	}
}

// updateFreezes stores the reason in the host's freeze file ("" if there is no file)
// and removes freezes that have ended. It returns the ended freezes, and
// whether the reason changed.
func (h *heldSet) updateFreezes(host string, now time.Time) (over []freeze, changed bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	r := &h.limits
	changed = r.host != host
	r.host = host
	r.freezes = slices.DeleteFunc(slices.Clone(r.freezes), func(f freeze) bool {
		ended := !now.Before(f.until)
		if ended {
			over = append(over, f)
		}
		return ended
	})
	if changed || len(over) > 0 {
		h.updateTasks()
	}
	return over, changed
}

// acts reports whether the agent should start and stop services, and not only observe.
func (h *heldSet) acts() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return !h.limits.observe
}

// isPlaced implements daemon.Spec.Placed.
func (h *heldSet) isPlaced(service string) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Contains(h.set.GetPlacedTasks(), service)
}

// taskOf returns the task of a daemon, and a context that ends when the task changes.
func (h *heldSet) taskOf(daemon string) (task, context.Context) {
	h.mu.Lock()
	defer h.mu.Unlock()
	t := h.tasks[daemon]
	return t.task, t.current
}

// isCurrent reports whether a task is still current. It is called immediately
// before a change.
func (h *heldSet) isCurrent(daemon string, was task) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.tasks[daemon].serial == was.serial
}

// restarts returns the services that will restart if a set is accepted, and the
// serial of the newest task before that set. Services that the agent may not
// change are not restarted.
func (h *heldSet) restarts(set *v1.AssignmentSet, r changeLimits) (services []string, serial uint64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	r.host = h.limits.host
	for _, t := range h.tasks {
		changes, forbidden := h.set == nil, false
		next := t.requests(set, r)
		for _, c := range t.claims {
			name, asked := c.GetName(), next[c.GetName()]
			changes = changes || (asked.Wanted == 0) != (t.Services[name].Wanted == 0)
			forbidden = forbidden || asked.Blocked != decide.Restraint{} || c.GetNeverStop() && t.Services[name].Wanted == v1.Wanted_WANTED_SERVING
		}
		if changes && !forbidden && t.mode == v1.ChangeMode_CHANGE_MODE_RESTART {
			services = slices.AppendSeq(services, maps.Keys(next))
		}
	}
	return services, h.serial
}

func (h *heldSet) mode(daemon string) v1.ChangeMode {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.tasks[daemon].mode
}

// setMode stores the change mode of a daemon, and reports whether the mode has changed.
func (h *heldSet) setMode(daemon string, mode v1.ChangeMode) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	t := h.tasks[daemon]
	changed := t.mode != mode
	t.mode = mode
	return changed
}
