package fsm

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"pgregory.net/rapid"

	v1 "roster/proto/roster/v1"
)

func TestEveryVersionOfTheNodeTableStaysLikeAMap(t *testing.T) {
	const ids = 5 * nodesPerPage
	name := func(i int) string { return fmt.Sprintf("n%03d", i) }
	rapid.Check(t, func(t *rapid.T) {
		tables, models := []nodeTable{nil}, []map[string]*v1.Node{{}}
		for version := range 8 {
			changes := map[string]*v1.Node{}
			for range 2 {
				removes, step := rapid.Bool().Draw(t, "removes"), rapid.IntRange(1, 3).Draw(t, "step")
				end := ids - rapid.IntRange(0, ids).Draw(t, "left out")
				for i := rapid.IntRange(0, end).Draw(t, "first"); i < end; i += step {
					changes[name(i)] = nil
					if !removes {
						changes[name(i)] = &v1.Node{Id: name(i)}
					}
				}
			}
			model := maps.Clone(models[version])
			maps.Copy(model, changes)
			tables, models = append(tables, tables[version].with(sortedKeys(changes), changes)), append(models, model)
		}
		for version, table := range tables {
			var want []*v1.Node
			for i := range ids {
				n := models[version][name(i)]
				if table.find(name(i)) != n {
					t.Fatalf("version %d has a wrong record of %s", version, name(i))
				}
				if n != nil {
					want = append(want, n)
				}
			}
			if !slices.Equal(table.all(), want) || !slices.Equal(newNodeTable(want).all(), want) {
				t.Fatalf("version %d lists %v", version, table.all())
			}
		}
	})
}
