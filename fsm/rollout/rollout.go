// Package rollout decides which moves bring the cluster safely closer to a
// placement.
//
// A move starts, drains or stops one service on one node, or changes its pool.
// Moves that are safe together form a wave. A floor is the number of nodes on
// which a service must stay ready. No wave takes a service below its floor,
// unless the operator accepts that.
//
// Begin reading with [Next], which decides one wave from a [View] in three stages:
//  1. facts.go reads the view once. Each service on each node becomes a task, with the
//     action that it needs next (next.go). Facts do not change after this stage.
//  2. build.go tries these actions in the order of their priority. A change joins the
//     wave (wave.go) if every condition (condition_*.go) finds it safe, and no restraint
//     (restraint_*.go) holds it back.
//  3. waiting.go lists what the rollout waits for.
//
// rules.go lists the conditions and restraints.
//
// [Plan] runs Next on a simulated cluster until nothing more can be done.
// [EvaluateCanary] decides whether a canary has passed.
//
// The package must not know how a target was found, how a command reaches Raft,
// or what time it is: the time is an argument. It keeps no state and never
// changes the messages in a view, so any goroutine may call its functions.
// Everything that must be remembered is in the node records, so a new leader
// continues where the last one stopped.
package rollout

import (
	"time"

	"roster/fsm/placement"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// View holds the input from which Next decides the next wave.
type View struct {
	// The leader's time.
	Now time.Time
	// Revision of the topology in force; 0 for a topology that is only planned. No
	// wave waits for a drain that another revision began.
	Revision uint64
	// The cluster's schema; 0 for the newest.
	Schema uint32
	// The topology with every default filled in.
	Topology *v1.Topology
	// The placement to reach: which nodes should have which services.
	Target *placement.Target
	// All registered nodes, in any order.
	Nodes []*v1.Node
	// Floors in force, by floor.Key. A service without an entry has no floor. The
	// target decides which floors over parts of the nodes count: floors that it no
	// longer asks for are ignored, and new ones count at once.
	Floors map[string]*storev1.FloorInForce
	// Heard reports whether a node was heard within two heartbeats. Nothing is
	// drained or stopped on a node that was not heard. nil means that every node was
	// heard, and that the first check of each agent passes.
	Heard func(node string) bool
	// Kept returns an older topology with every default filled in, or nil if that
	// revision was not kept. It gives the drain timeout of a service that the
	// current topology no longer has. nil means that no older revision was kept.
	Kept func(revision uint64) *v1.Topology
	// Conditions that hold back safe moves, such as freezes and policy.
	Restraints Restraints
	// Retarget computes the target again after the floors in force changed. Only
	// plans need it, because a leader places again after every change. nil keeps the
	// target.
	Retarget func(nodes []*v1.Node, floors map[string]*storev1.FloorInForce) *placement.Target

	// If set, Next proposes only moves with this cause, and ignores the policy.
	// Moves that an operator's drain causes are always proposed; see Propose.
	only v1.Cause
}

// Restraints are the conditions that hold back a move even though it is safe: freezes,
// safe mode, policy, and a rollout that is paused or in its canary phase.
type Restraints struct {
	// Freezes that the operator set. Expired ones are ignored.
	Freezes []*v1.Freeze
	// nil if Roster is not in safe mode.
	SafeMode *v1.SafeMode
	// The operator's decisions on proposed plans.
	Approvals []*v1.Approval
	// A rollout that the operator ordered is in progress. Its moves need no
	// approval.
	Open bool
	// The nodes whose drain or undrain is the order. Only the moves for them need no approval.
	// Empty if the order is for a topology.
	Ordered []string
	// The revision that was in force before that rollout; 0 if there was none.
	From uint64
	// Set while the operator pauses the rollout; otherwise nil. A pause does not
	// stop repairs.
	Pause *v1.Pause
	// The nodes that the rollout changes first. nil if the rollout has no canary, or
	// if the canary has passed.
	Canary *v1.Canary
	// The operator accepts a broken floor if no order of moves keeps it.
	AllowBelowFloor bool
}

// Held is a safe move that a restraint holds back.
type Held struct {
	Move *v1.Move
	Why  *v1.Reason

	temporary bool // see refusal
}

// Step is the next wave, with the reasons for everything that has to wait.
type Step struct {
	// One wave: its moves are safe together, in any order.
	Moves []*v1.Move
	// Safe moves that a restraint holds back.
	Held []Held
	// What the rollout waits for, and which floors block it. The most important
	// reason comes first.
	Waiting []*v1.Reason
	// The rollout is finished: no moves are left, and it waits for nothing.
	Done bool
	// The moves break a floor. They all belong to one node. The operator accepted
	// this, because no order of moves keeps the floor.
	BelowFloor bool
	// The floor that the moves break; nil if they keep all floors.
	why *v1.Reason
	// Moves that an operator's drain of a node causes. They need no approval.
	drains map[*v1.Move]bool
	// Floors over parts of the nodes that the target asks for.
	Parts []*storev1.FloorInForce
}

// Next decides the next wave. Most moves wait until the last wave is finished.
// These moves do not wait: repairs, pool changes, cancelled drains, starts of a
// service below its floor or in a pool with `scale`, and stand-ins for a node that
// the operator drains.
//
// If only floors block the rollout and nothing is in progress, Next proposes the
// least harmful step that breaks a floor. It does so only if the operator accepts
// that.
func Next(v View) Step {
	if v.Target == nil {
		return Step{Done: true}
	}
	f := newFacts(v)
	w := build(f)
	step := Step{
		Moves: w.moves, Held: w.held, Waiting: w.waiting(), BelowFloor: w.brokenFloor != nil, Parts: f.parts,
		why: w.brokenFloor, drains: w.drains,
	}
	step.Done = len(step.Moves) == 0 && len(step.Waiting) == 0
	return step
}
