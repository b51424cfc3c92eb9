package leader

import (
	"fmt"
	"testing"
	"time"
)

const unsteady = `name: unsteady
pools:
  - {name: mail,   services: [imap],   count: 7, nodes: ["node-[1-7]"], stand_in: false}
  - {name: webdav, services: [webdav], count: 2, nodes: [node-8, node-9]}
  - {name: jmap,   services: [jmap],   count: 1, nodes: [node-10]}
services:
  - {name: imap, floor: 1}
policy: {safe_mode_above: 95%}
`

// The loop waits if many nodes come back at the same time, but not forever. If nodes
// come back all the time, it still repairs floors.
func TestNodesThatFlapInTurnHoldUpNoRepairForLong(t *testing.T) {
	inEachLead(t, unsteady, func(w *world, change func()) {
		began := time.Now()
		// Each node is away for 12 s, so it is marked down. Then it is back for 8 s. 7
		// nodes do this in turn.
		turn := func() {
			for i := range 7 {
				id := fmt.Sprintf("node-%d", i+1)
				at := time.Since(began) + time.Duration(i)*20*time.Second/7
				if at%(20*time.Second) < 12*time.Second {
					w.cut(id)
				} else {
					w.restore(id)
				}
			}
		}
		flap := func(d time.Duration) { w.runUntil(d, func() bool { turn(); return false }) }
		flap(time.Minute)
		if !returning(w.Machine.State(), w.Machine.State().Effective().GetPolicy().GetDownAfter().AsDuration(), time.Now()) {
			t.Fatal("nobody is coming back: the test shows nothing")
		}
		w.kill("node-8", "node-9")
		flap(11 * time.Second)
		change()
		flap(45 * time.Second)
		if !w.floorsMet() {
			t.Errorf("webdav is not fixed long after both its nodes died\n%s", w.story())
		}
	})
}
