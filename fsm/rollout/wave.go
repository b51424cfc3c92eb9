package rollout

import (
	"slices"

	"roster/fsm/floor"
	"roster/internal/health"
	v1 "roster/proto/roster/v1"
)

// wave has the moves chosen so far, and the counts that limit further moves.
type wave struct {
	*facts
	moves    []*v1.Move
	drains   map[*v1.Move]bool     // see Step
	progress []progress            // by task.index
	ledger   *floor.Ledger         // nodes that stay ready
	starting map[string]uint32     // nodes where a service is starting, by floor.Key
	startsIn map[health.Group]bool // the groups of those nodes
	// The floor that the moves break; nil if they keep all floors.
	brokenFloor *v1.Reason

	// What the wave leaves out, and why.
	refusals, summaries []*v1.Reason
	held                []Held
}

// progress is what the wave does with a task.
type progress struct {
	action      v1.Action // of its move; unspecified if it has none
	lost        bool      // it was ready, and a move drains, stops or restarts it
	interrupted bool      // the move of another service replaces the process of its daemon
	startsLater bool      // its start waits for a drain, so that the daemon restarts only once
	held        bool      // its next move is held back
}

func newWave(f *facts) *wave {
	w := &wave{
		facts: f, drains: map[*v1.Move]bool{}, progress: make([]progress, len(f.tasks)),
		ledger: floor.NewLedger(f.ready, f.floors), starting: map[string]uint32{}, startsIn: map[health.Group]bool{},
	}
	for _, t := range f.tasks {
		switch {
		case t.phase == starting && !health.StartIsInDoubt(t.host.Node, t.service, f.Now):
			w.countStart(t)
		case t.phase == ready && !t.host.heard:
			// This node may have failed. Do not count it when other nodes want to stop.
			w.ledger.Take(t.floors)
		}
	}
	return w
}

// addMove adds a move to the wave.
func (w *wave) addMove(m move) {
	w.moves = append(w.moves, m.Move)
	w.of(m.task).action, w.of(m.task).held = m.kind, false
	if m.forDrain {
		w.drains[m.Move] = true
	}
	if m.kind == v1.Action_ACTION_START || m.kind == v1.Action_ACTION_UNDRAIN {
		w.countStart(m.task)
	}
	for _, t := range w.stillReady(m.losses) {
		w.of(t).lost = true
		w.ledger.Take(t.floors)
	}
	if m.endsSessions {
		for sibling := range m.task.sameDaemon() {
			w.of(sibling).interrupted = true
		}
	}
}

// countStart counts a service that will become ready.
func (w *wave) countStart(t *task) {
	w.startsIn[health.GroupOf(t.host.Node, t.service)] = true
	for _, key := range t.floors {
		w.starting[key]++
	}
}

// stillReady leaves out the tasks that a move has already drained, stopped or restarted.
func (w *wave) stillReady(tasks []*task) []*task {
	lost := func(t *task) bool { return w.of(t).lost }
	if !slices.ContainsFunc(tasks, lost) {
		return tasks
	}
	return slices.DeleteFunc(slices.Clone(tasks), lost)
}

// floorNeeds reports whether the store or a floor of the task would have too few ready nodes even after
// all starts so far.
func (w *wave) floorNeeds(t *task) bool {
	if w.storeLacksNode(t) && !w.startsIn[health.GroupOf(t.host.Node, t.service)] {
		return true
	}
	return slices.ContainsFunc(t.floors, func(key string) bool { return w.ready[key]+w.starting[key] < w.floors[key].GetFloor() })
}

// undecided reports whether the wave has no move for the task, and holds none back.
func (w *wave) undecided(t *task) bool { return !w.hasMove(t) && !w.of(t).held }

// hasMove reports whether the wave has a move for the task.
func (w *wave) hasMove(t *task) bool { return w.of(t).action != v1.Action_ACTION_UNSPECIFIED }

// of returns what the wave does with a task.
func (w *wave) of(t *task) *progress { return &w.progress[t.index] }
