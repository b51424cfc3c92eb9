// Package floor owns the rule that every service keeps a minimum number of ready nodes.
//
// A floor covers all nodes, or a part of them such as one zone. The package computes
// which floors a topology defines, which floors are in force, how many nodes are ready
// for each, and which moves would break one. The state machine, rollout and what-if use
// it. It must not know why a move is made. It is pure: it changes no message. Begin
// reading at [Refuse]. The package is frozen: a change of its results needs a schema.
package floor

import (
	"maps"
	"slices"

	"roster/fsm/effect"
	"roster/fsm/schema"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// Refusal is a move that a floor does not allow, with the reason.
type Refusal struct {
	Node    string
	Service string
	Reason  *v1.Reason
}

// RefuseUnder is like Refuse, with the rules of a schema. ready has the counts of Count. Since
// schema 2, those of the nodes that claim one address count once.
func RefuseUnder(rules schema.Number, ready map[string]uint32, nodes []*v1.Node, node func(id string) *v1.Node, floors map[string]*storev1.FloorInForce, moves []*v1.Move) []Refusal {
	if rules.Since(schema.Second) {
		ready = maps.Clone(ready)
		FindShared(nodes).CountOnce(ready, PartsAmong(floors))
	}
	return Refuse(ready, node, floors, moves)
}

// Refuse returns the moves that would take a service below min(floor in force, ready
// before). It checks the moves in order, each together with the earlier allowed moves.
// ready has the ready counts of all floors. The state machine enforces this rule for
// every caller. Refuse ignores moves that name an unknown node.
func Refuse(ready map[string]uint32, node func(id string) *v1.Node, floors map[string]*storev1.FloorInForce, moves []*v1.Move) []Refusal {
	type instance struct{ node, service string }
	l, parts, taken := NewLedger(ready, floors), PartsAmong(floors), map[instance]bool{}
	var refused []Refusal
	for _, m := range moves {
		n := node(m.GetNode())
		if n == nil {
			continue
		}
		lost := slices.DeleteFunc(effect.Losses(n, m.GetService(), m.GetAction()), func(service string) bool { return taken[instance{n.GetId(), service}] })
		var keys []string
		for _, service := range lost {
			keys = append(keys, parts.Keys(n, service)...)
		}
		if blocked, ok := l.Allows(keys); !ok {
			refused = append(refused, Refusal{m.GetNode(), m.GetService(), l.Explain(m, blocked)})
			continue
		}
		l.Take(keys)
		for _, service := range lost {
			taken[instance{n.GetId(), service}] = true
		}
	}
	return refused
}
