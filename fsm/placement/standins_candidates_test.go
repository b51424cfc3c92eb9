package placement

import (
	"reflect"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"roster/fsm/eligible"
	"roster/internal/slice"
)

// coverByFullSearch chooses stand-ins like coverFloorsOf, but compares all candidates each time.
func (l *standIns) coverByFullSearch(s int) {
	d := l.floorsWithStandIns(s)
	short := d.short()
	var candidates []candidate
	for i := range l.nodes {
		if len(short) > 0 && l.standInRefusal(i, s) == eligible.Yes {
			candidates = append(candidates, candidate{node: i, rank: l.rank(-1, i, []int{s})})
		}
	}
	before := len(l.list)
	for _, at := range short {
		x := &d.all[at]
		var lost []lostMember
		for _, from := range l.lostFrom[s] {
			if slices.Contains(d.of(l.nodes[from.node].Node), at) {
				lost = append(lost, from)
			}
		}
		slices.SortFunc(lost, func(a, b lostMember) int { return Compare(l.nodes[a.node].GetId(), l.nodes[b.node].GetId()) })
		var skipped []int
		for x.have < x.least {
			from, ok := l.nextLoss(s, x, lost, skipped)
			if !ok {
				break
			}
			best := -1
			for i := range candidates {
				one := &candidates[i]
				if one.taken || !slices.Contains(d.of(l.nodes[one.node].Node), at) || from.node >= 0 && !l.reaches(one.node, from.pool, s) {
					continue
				}
				l.locate(&one.rank, from.node, one.node)
				one.rank.covers = len(slice.Filter(d.of(l.nodes[one.node].Node), d.isShort))
				if best < 0 || one.rank.compare(&candidates[best].rank) < 0 {
					best = i
				}
			}
			if best < 0 {
				skipped = append(skipped, from.pool)
				continue
			}
			one := &candidates[best]
			one.taken = true
			l.add(standIn{node: one.node, service: s, pool: l.poolFor(s, one.node, from), counted: true, reason: l.forFloorReason(s, x, from.node, one)})
			d.countStandIn(l.nodes[one.node].Node, 1)
		}
	}
	if len(short) > 1 {
		l.removeUnneeded(d, before)
	}
}

// coverFloorsOf compares only the first candidate of each row. The result must be the same as a
// comparison of all candidates.
func TestGroupingCandidatesDoesNotChangeTheStandIns(t *testing.T) {
	added := 0
	rapid.Check(t, func(t *rapid.T) {
		w := anyPartWorld(t)
		for range rapid.IntRange(1, 4).Draw(t, "events") {
			w.anyEvent(t)
			v := View{Topology: w.top, Nodes: w.nodes, Now: w.now, Floors: w.floors, Parts: w.parts}
			var both [2]*standIns
			for at := range both {
				c, err := newCluster(v)
				if err != nil {
					t.Fatal(err)
				}
				l := c.chooseMembers().findLosses()
				both[at] = l.newStandIns(l.replaceMembers(l.keepNeeded()))
			}
			rows, fullSearch := both[0], both[1]
			before := len(rows.list)
			for s := range rows.services {
				rows.coverFloorsOf(s, rows.floorsWithStandIns(s))
				fullSearch.coverByFullSearch(s)
			}
			added += len(rows.list) - before
			if !reflect.DeepEqual(rows.list, fullSearch.list) {
				t.Fatalf("by rows\n%v\nby full search\n%v%s", rows.list, fullSearch.list, w.describe())
			}
			w.step()
		}
	})
	if added == 0 {
		t.Error("there was no stand-in")
	}
}
