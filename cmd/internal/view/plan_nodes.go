package view

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"roster/cmd/internal/word"
	"roster/fsm/placement"
	"roster/fsm/rollout"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

const (
	// mostRows is the largest number of nodes that get a row each. Of more, those with equal changes share one.
	mostRows = 40
	// poolsWidth leaves room for the changes beside long names of pools.
	poolsWidth = 24
)

// nodeChange is all that a plan does on one node.
type nodeChange struct {
	node string
	// waves has the numbers of the waves with its moves.
	waves []int
	moves []*v1.Move
	// slots has the pools that the node is in at the end, if they are known.
	slots []string
}

func nodeChanges(out *strings.Builder, look Look, indent string, waves []*v1.Wave, slots []*v1.Slot) {
	byNode, pools := map[string]nodeChange{}, map[string][]string{}
	for _, s := range slots {
		pools[s.GetNode()] = append(pools[s.GetNode()], s.GetPool())
	}
	for i, wave := range waves {
		for _, m := range rollout.WaveMoves(wave) {
			c := byNode[m.GetNode()]
			byNode[m.GetNode()] = nodeChange{m.GetNode(), append(c.waves, i+1), append(c.moves, m), pools[m.GetNode()]}
		}
	}
	all := slices.SortedFunc(maps.Values(byNode), func(a, b nodeChange) int { return placement.Compare(a.node, b.node) })
	rows := slices.Collect(slices.Chunk(all, 1))
	if len(rows) > mostRows {
		rows = GroupBy(all, func(c nodeChange) string { return c.pools() + c.text(Look{}) })
	}
	t := look.table("NODE", "WHEN", "POOL", "CHANGE")
	t.Indent = indent
	for _, same := range rows {
		numbers := slices.Concat(slice.Map(same, func(c nodeChange) []int { return c.waves })...)
		first, last := slices.Min(numbers), slices.Max(numbers)
		span := fmt.Sprintf("wave %d", first)
		if last > first {
			span = fmt.Sprintf("waves %d to %d", first, last)
		}
		t.Row(Fold(slice.Map(same, func(c nodeChange) string { return c.node })), span, look.cut(same[0].pools(), poolsWidth), same[0].text(look))
	}
	if len(rows) > 0 {
		out.WriteString(t.String() + "\n")
	}
}

func ends(m *v1.Move) bool {
	return m.GetAction() == v1.Action_ACTION_DRAIN || m.GetAction() == v1.Action_ACTION_STOP
}

// pools returns the pools that the node is in, or for which it gets a service.
func (c nodeChange) pools() string {
	pools := slice.Map(slices.DeleteFunc(slices.Clone(c.moves), ends), (*v1.Move).GetPool)
	return word.List(slices.Compact(slices.Sorted(slices.Values(append(pools, c.slots...)))))
}

// text names the services for each kind of move. It leaves out a drain that a stop follows.
func (c nodeChange) text(look Look) string {
	moves := slice.Filter(c.moves, func(m *v1.Move) bool {
		return m.GetAction() != v1.Action_ACTION_DRAIN || !slices.ContainsFunc(c.moves, func(o *v1.Move) bool {
			return o.GetService() == m.GetService() && o.GetAction() == v1.Action_ACTION_STOP
		})
	})
	kinds := GroupBy(moves, func(m *v1.Move) string { return action(Look{}, m).String() })
	return strings.Join(slice.Map(kinds, func(same []*v1.Move) string {
		return action(look, same[0]).String() + " " + word.List(slices.Compact(slices.Sorted(slices.Values(slice.Map(same, (*v1.Move).GetService)))))
	}), "; ")
}
