package rollout

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// builder asks the rules about each change, and adds the allowed moves to its wave.
type builder struct {
	*wave
	conditions rules[change]
	restraints rules[move]
	blocked    []change // restarts that a floor prevents
	temporary  bool     // a refusal was temporary
}

// change is one action for a service on a node.
type change struct {
	*action
	task *task
	// Other services of the daemon that start together with the task, so that the daemon
	// restarts only once.
	with []*task
	// If useSpare is true, a drain may remove the last ready node above the floor.
	useSpare bool

	// try sets these fields from the wave so far.
	cause v1.Cause // few conditions should delay a repair
	lost  []*task  // action.losses, without those that earlier moves of the wave cause
}

func newBuilder(f *facts) *builder {
	w := newWave(f)
	return &builder{wave: w, conditions: newRules(w, conditions), restraints: newRules(w, restraints)}
}

// try adds a change to the wave if it is safe and nothing holds it back. It returns the
// refusal of a condition, or nil if the change is safe.
func (b *builder) try(c change) *refusal {
	c.cause, c.lost = b.cause(c.task, c.kind), b.stillReady(c.losses)
	if c.kind == v1.Action_ACTION_CHANGE_POOL { // it changes only a record, so it is always safe
		b.addUnlessHeld(b.newMove(c.task, c))
		return nil
	}
	if r := b.conditions.firstRefusal(c); r != nil {
		b.conditions.notify(c, b.recordRefusal(c, r))
		return r
	}
	result := heldBack
	for _, t := range append([]*task{c.task}, c.with...) {
		if b.addUnlessHeld(b.newMove(t, c)) == added {
			result = added
		}
	}
	b.conditions.notify(c, result)
	return nil
}

// recordRefusal records why a change is not safe now.
func (b *builder) recordRefusal(c change, r *refusal) outcome {
	known := func(why *v1.Reason) bool { return proto.Equal(why, r.why) }
	if r.why != nil && len(b.refusals) <= maxReasons && !slices.ContainsFunc(b.refusals, known) {
		b.refusals = append(b.refusals, r.why)
	}
	if r.temporary {
		b.temporary, b.of(c.task).held = true, true
	}
	if r.why.GetCode() != reasons.FloorBlocksMove {
		return refused
	}
	if c.kind != v1.Action_ACTION_DRAIN {
		b.blocked = append(b.blocked, c)
	}
	return blockedByFloor
}

// addUnlessHeld adds a safe move to the wave, or lists it as held with the reason.
func (b *builder) addUnlessHeld(m move) outcome {
	result := heldBack
	switch r := b.restraints.firstRefusal(m); {
	case r == nil:
		b.addMove(m)
		result = added
	case r.why != nil:
		b.of(m.task).held, b.temporary = true, b.temporary || r.temporary
		b.held = append(b.held, Held{Move: m.Move, Why: r.why, temporary: r.temporary})
	}
	b.restraints.notify(m, result)
	return result
}
