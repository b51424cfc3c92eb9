package rollout

import v1 "roster/proto/roster/v1"

// conditions decide whether a change is safe. Operators see only the reason of the first
// refusal. So put a condition that usually ends by itself after belowFloor.
//
// docs/develop/extending.md says how to add one.
var conditions = []func(*wave) rule[change]{
	lastWave,
	stateless(notHeard),
	stateless(openSessions),
	mayNotSend,
	opensEveryUser,
	risksMailboxes,
	stateless(belowFloor),
	noReplacement,
	stateless(heldRepair),
	mayLeave,
	standbyTakesOver,
	noSpareNode,
	maxMoving,
}

// restraints hold back the moves of safe changes. Such moves are listed as held. Only the
// first refusal counts here too.
var restraints = []func(*wave) rule[move]{
	stateless(otherCause),
	stateless(frozen),
	stateless(forbiddenByNode),
	stateless(inSafeMode),
	stateless(paused),
	canaryFirst,
	notApproved,
}

// rule is a condition or a restraint. It is created for each wave, before the wave has
// moves, and keeps its own counts. It reads the wave and never changes it. A rule without
// check is left out of this wave. The other functions are optional.
type rule[T any] struct {
	// check returns nil to allow a change or a move. It can run several times per change,
	// and a wave can have thousands of changes. So check should not loop over all tasks.
	check func(T) *refusal
	// observe is called with the outcome, after the rules have decided.
	observe func(T, outcome)
	// summarize returns reasons about the whole wave. They are listed last.
	summarize func() []*v1.Reason
}

// refusal says why a rule does not allow a change or a move now.
type refusal struct {
	// nil if the rollout already reports what the change waits for.
	why *v1.Reason
	// temporary is true if the refusal ends after some time. The wave then does not retry
	// the task and breaks no floor, because a better order of moves may become possible. A
	// rule that waits for other moves must not set it: they may need to break a floor.
	temporary bool
}

// waits refuses a change without a reason of its own.
var waits = &refusal{}

// outcome is what happened to a change or a move.
type outcome uint8

const (
	refused        outcome = iota // by a condition other than belowFloor
	blockedByFloor                // by belowFloor
	heldBack                      // by a restraint
	added
)

// stateless makes a rule from a check that remembers nothing.
func stateless[T any](check func(*wave, T) *refusal) func(*wave) rule[T] {
	return func(w *wave) rule[T] {
		return rule[T]{check: func(x T) *refusal { return check(w, x) }}
	}
}

// rules is a list of rules for one wave.
type rules[T any] []rule[T]

// newRules creates the rules for a wave. It leaves out those that check nothing.
func newRules[T any](w *wave, list []func(*wave) rule[T]) rules[T] {
	all := make(rules[T], 0, len(list))
	for _, create := range list {
		if r := create(w); r.check != nil {
			all = append(all, r)
		}
	}
	return all
}

// firstRefusal returns nil if all rules allow x.
func (all rules[T]) firstRefusal(x T) *refusal {
	for _, r := range all {
		if no := r.check(x); no != nil {
			return no
		}
	}
	return nil
}

func (all rules[T]) notify(x T, o outcome) {
	for _, r := range all {
		if r.observe != nil {
			r.observe(x, o)
		}
	}
}

func (all rules[T]) summaries() (list []*v1.Reason) {
	for _, r := range all {
		if r.summarize != nil {
			list = append(list, r.summarize()...)
		}
	}
	return list
}
