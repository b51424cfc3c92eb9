package rollout

import (
	"testing"

	"pgregory.net/rapid"

	v1 "roster/proto/roster/v1"
)

// A move must not change the target so that the next wave takes it back. In the second half of the
// test, no time passes and nothing fails. So only the moves themselves can cause further moves.
func TestMovesEndWhenNothingElseChanges(t *testing.T) {
	const maxRepeats = 5
	rapid.Check(t, func(t *rapid.T) {
		c := start(t, rapid.SampledFrom([]groups{noGroup, someGroup, oneGroup}).Draw(t, "groups"))
		c.noFailures = false
		c.adopt(anyFloors(t, c, anyTopology(t)))
		for range rapid.IntRange(1, 10).Draw(t, "steps") {
			c.randomEvent(t)
			c.step()
		}
		for range rapid.IntRange(0, 3).Draw(t, "sick nodes") {
			c.failChecks(rapid.SampledFrom(c.nodes).Draw(t, "sick").Id)
		}
		made := map[moveKey]int{}
		for {
			moves := Next(c.view()).Moves
			if len(moves) == 0 && !c.settle(func() bool { return true }) {
				return
			}
			c.do(moves)
			c.waves = append(c.waves, moves)
			c.updateFloors()
			for _, m := range moves {
				if made[keyOf(m)]++; made[keyOf(m)] > maxRepeats {
					t.Fatalf("%s repeats\n%s", write([]*v1.Move{m}), c.story())
				}
			}
		}
	})
}
