package placement

import (
	"slices"

	"roster/fsm/eligible"
	"roster/fsm/solver"
	"roster/proto/reasons"
)

// preference is a rule for choosing members. It adds a cost to less suitable nodes.
type preference struct {
	// avoids reports whether the rule applies to a node; nil means all nodes. It may read
	// any field of the record. If against is nil, each such node costs 1.
	avoids func(n *nodeFacts) bool
	// against returns the cost of node i as a member of pool k. It may read only the node
	// fields that signature encodes. A rule that depends on the other members of a pool
	// sets neither avoids nor against; see choice.areas.
	against func(x *choice, i, k int) int64
	// reason is the code that explains a choice which the rule prevents. If hasAmount is true,
	// its argument `more` says how much more that choice would cost.
	reason    string
	hasAmount bool
	// bits is the number of bits reserved for the rule's total cost. For example, 17 bits
	// are enough for 100,000 nodes that each cost 0 or 1.
	bits int
	// part is the rule's index in solver.Cost, and unit its multiplier; see arrange.
	part int
	unit int64
}

// preferences has the rules in order, the most important one first. A new rule needs one
// entry here, and its text in package reasons. docs/reference/placement.md lists the main rules.
// If the bits of all rules do not fit, arrange panics.
//
// A rollout must not make another choice cheaper than its own target. So a rule may only
// depend on facts that moves do not change, or count the work that is left, such as starts.
//
// Stops need no rule of their own: for given pool sizes, the choice with the fewest starts
// also has the fewest stops.
var preferences = arrange(slices.Concat([]*preference{
	{bits: 17, avoids: isActive, against: hasObserver, reason: reasons.ObserversKeepSlots},
	{bits: 28, against: isNewWhileSlotsAreLost, reason: reasons.MembersStay},
	{bits: 17, avoids: isBlocked, against: isNew, reason: reasons.HealthyNodesFirst},
	{bits: 17, against: differsFromAbort, reason: reasons.AbortRestoresSlots},
	missingForFloors,
	{bits: 20, against: worseBeforeSpread, reason: reasons.BetterGradeFirst},
}, unevenSpread, []*preference{
	{bits: 21, against: starts, reason: reasons.MoreStarts, hasAmount: true},
	{bits: 21, against: restarts, reason: reasons.MoreRestarts, hasAmount: true},
	{bits: 20, against: undrains, reason: reasons.MoreUndrains, hasAmount: true},
	{bits: 18, against: movesSlot, reason: reasons.MoreSlotsMove, hasAmount: true},
	{bits: 19, against: worseGrade, reason: reasons.BetterGradeFirst},
	lastOfKind,
}))

var (
	// lastOfKind has one rule for pools with `scale` and one for shared pools. No pool is both, so the
	// two use the same bits.
	lastOfKind = &preference{bits: 21, reason: reasons.EmptiestLeaves, against: func(x *choice, i, k int) int64 {
		return hadFewSessions(x, i, k) + servesAlone(x, i)
	}}
	// missingForFloors counts the members that floors over parts of the nodes lack.
	missingForFloors = &preference{bits: 17, reason: reasons.FloorNeedsOthers}
	// unevenSpread has one rule per spread key. Its cost is the sum of the squared member
	// counts: two zones with 3 and 1 members cost 10, but with 2 and 2 only 8.
	unevenSpread = func() (all []*preference) {
		for range maxSpread {
			all = append(all, &preference{bits: 31, reason: reasons.SpreadWorse})
		}
		return all
	}()
)

// arrange packs the rules into solver.Cost as bit fields, the first rule in the highest
// bits. Several rules can share one part of the cost.
func arrange(rules []*preference) []*preference {
	part, free := 0, 62
	for _, r := range rules {
		if r.bits > free {
			part, free = part+1, 62
		}
		free -= r.bits
		r.part, r.unit = part, 1<<free
	}
	if part >= len(solver.Cost{}) {
		panic("placement: solver.Cost needs more parts for all preferences")
	}
	return rules
}

// memberCost returns the cost of a node as a member of a pool, without the costs that
// depend on other members.
func (x *choice) memberCost(i, k int) solver.Cost {
	var c solver.Cost
	for _, r := range preferences {
		switch {
		case r.avoids != nil && !r.avoids(&x.nodes[i]):
			continue
		case r.against != nil:
			c[r.part] += r.unit * r.against(x, i, k)
		case r.avoids != nil:
			c[r.part] += r.unit
		}
	}
	return c
}

// signature encodes a node's place (see findPlaces) and all facts that the preferences
// use. Nodes with equal signatures have the same cost and form one class.
func (x *choice) signature(b []byte, i int) []byte {
	n := &x.nodes[i]
	b = appendNumbers(b, int(x.places.of[i]))
	for _, k := range x.group {
		o := &x.openings[k]
		b = appendFlags(b, o.refusals[i] == eligible.Yes, o.hasSlot[i], n.standsIn[k], x.givesAll(i, k), x.prefer != nil && x.prefer[k][n.GetId()])
		if kept := x.kept[k]; kept != nil {
			b = appendFlags(b, kept[i])
		}
		if leaves := x.pools[k].leaves; leaves != nil {
			b = appendNumbers(b, leaves[n.GetId()])
		}
	}
	for s, f := range n.services {
		b = append(appendNumbers(b, int(f.pool)), byte(f.asMember), f.daemon, f.worse)
		b = appendFlags(b, x.gives(i, s), f.worse > 0 && f.assigned != serving)
	}
	for _, r := range preferences {
		if r.avoids != nil {
			b = appendFlags(b, r.avoids(n))
		}
	}
	return b
}

// isActive reports whether the agent of a node does more than observe.
func isActive(n *nodeFacts) bool { return !n.observes }

// hasObserver returns 1 if an observing node has a slot in pool k.
func hasObserver(x *choice, _, k int) int64 { return oneIf(x.pools[k].observed) }

// isNewWhileSlotsAreLost returns the cost of a new member while slots are open or lost.
// The cost is higher in pools of higher priority.
func isNewWhileSlotsAreLost(x *choice, i, k int) int64 {
	o := &x.openings[k]
	switch {
	case !x.keep:
		return 0
	case x.givesAll(i, k):
		return 1
	case o.hasSlot[i] || o.surplus:
		return 0
	}
	return 1 << (2 * max(5-o.level, 0))
}

// isBlocked reports whether a node is drained, cordoned or not up.
// Some of these nodes can get slots, but other nodes are preferred.
func isBlocked(n *nodeFacts) bool {
	return eligible.OperatorOrStateBlocks(n.Node) != eligible.Yes
}

// isNew returns 1 if node i has no slot in pool k, unless other slots give it all services.
func isNew(x *choice, i, k int) int64 { return oneIf(!x.openings[k].hasSlot[i] && !x.givesAll(i, k)) }

// worseBeforeSpread adds up the costs of health that count more than the spread.
func worseBeforeSpread(x *choice, i, k int) int64 { return worseForStart(x, i, k) + isNotKept(x, i, k) }

// worseForStart returns the worst grade among the services that a new member would start. So health
// chooses new members, and takes no slot away. It also counts a service that drains, or is impaired in
// another pool. Otherwise the spread would take back a member that findKept has let go.
func worseForStart(x *choice, i, k int) (worst int64) {
	for _, s := range x.pools[k].services {
		f := x.nodes[i].services[s]
		impairedElsewhere := f.worse >= impaired && int(f.pool) != noPool && int(f.pool) != k
		begins := f.assigned != serving || impairedElsewhere
		if begins && !x.gives(i, s) {
			worst = max(worst, int64(f.worse))
		}
	}
	return worst * isNew(x, i, k)
}

// worseGrade decides between nodes that need the same moves, as in a pool that shrinks.
func worseGrade(x *choice, i, k int) int64 { return int64(x.nodes[i].worst(x.pools[k].services)) }

// differsFromAbort returns 1 if some nodes should get their slots back, and node i in pool k
// is not one of them.
func differsFromAbort(x *choice, i, k int) int64 {
	return oneIf(x.prefer != nil && !x.prefer[k][x.nodes[i].GetId()])
}

// starts counts the services that would start.
func starts(x *choice, i, k int) int64 { return x.servicesThat(i, k, absent) }

// undrains counts the services whose drain would be cancelled.
func undrains(x *choice, i, k int) int64 { return x.servicesThat(i, k, draining) }

// movesSlot returns a cost for nodes that have no slot in the pool. In a shared pool, a
// node that gets all services from its other slots costs less than a stand-in.
func movesSlot(x *choice, i, k int) int64 {
	switch {
	case x.givesAll(i, k):
		// The node's record shows this slot neither before nor after the rollout.
		return 1
	case x.openings[k].hasSlot[i]:
		return 0
	case k >= x.exclusive:
		return 2
	}
	return 1
}

// restarts counts the services that would restart if a node joined a pool. These share a
// daemon with a service that must start, or that comes from another pool. Services that
// will leave the node do not count. Their number falls during the rollout, which would
// change the choice.
func restarts(x *choice, i, k int) int64 {
	facts := x.nodes[i].services
	if x.openings[k].hasSlot[i] || x.nodes[i].standsIn[k] || x.givesAll(i, k) {
		return 0
	}
	services := x.pools[k].services
	changes := func(s int) bool {
		pool := int(facts[s].pool)
		return !x.gives(i, s) && (x.has(i, k, s) == absent || pool != noPool && pool != k)
	}
	sum := int64(0)
	for s, f := range facts {
		mayRestart := f.daemon != 0 && (x.gives(i, s) || slices.Contains(services, s) && x.has(i, k, s) != absent)
		if mayRestart && slices.ContainsFunc(services, func(t int) bool { return facts[t].daemon == f.daemon && changes(t) }) {
			sum++
		}
	}
	return sum
}

// servicesThat counts the services of pool k that have the given presence on node i.
func (x *choice) servicesThat(i, k int, is presence) int64 {
	sum := int64(0)
	for _, s := range x.pools[k].services {
		sum += oneIf(!x.nodes[i].standsIn[k] && x.has(i, k, s) == is)
	}
	return sum
}

// has returns the state of a service on a node for a pool. If the service belongs to a
// shared pool that is placed later, it counts as absent.
func (x *choice) has(i, k, s int) presence {
	f := x.nodes[i].services[s]
	switch {
	case x.gives(i, s):
		return serving
	case int(f.pool) >= x.exclusive && int(f.pool) > k:
		return absent
	}
	return f.asMember
}

func oneIf(is bool) int64 {
	if is {
		return 1
	}
	return 0
}
