package leader

import (
	"fmt"
	"reflect"
	"slices"
	"testing"
	"time"

	"roster/proto/enum"
	storev1 "roster/proto/roster/store/v1"
)

// A late node can change a wave even if the wave has no move on it: it may be the
// replacement for a service that should drain.
func TestWavesAreTheSameIfReportsAreConfirmedLate(t *testing.T) {
	waves := func(from, to string, lagging ...string) (waves [][]string) {
		inWorld(t, example(t, from), func(w *world) {
			w.lagging = lagging
			w.Apply(example(t, to))
			before := len(w.Commands())
			w.run(time.Minute)
			for _, c := range w.Commands()[before:] {
				var wave []string
				for _, n := range c.GetMoveAssignments().GetNodes() {
					for _, m := range n.GetMoves() {
						wave = append(wave, enum.Word(m.GetAction())+" "+m.GetService()+" "+m.GetNode())
					}
				}
				if wave != nil {
					waves = append(waves, wave)
				}
			}
		})
		return waves
	}
	var all []string
	for i := range 10 {
		all = append(all, fmt.Sprintf("node-%d", i+1))
	}
	for _, change := range [][2]string{{"service-specific", "geographic"}, {"weighted", "service-specific"}, {"geographic", "paired"}} {
		from, to := change[0], change[1]
		want := waves(from, to)
		if len(want) < 3 {
			t.Fatalf("%s to %s has only %d waves: the test shows nothing", from, to, len(want))
		}
		for _, lagging := range append(slices.Collect(slices.Chunk(all, 1)), all) {
			if got := waves(from, to, lagging...); !reflect.DeepEqual(got, want) {
				t.Errorf("%s to %s, %v late: waves %q, want %q", from, to, lagging, got, want)
			}
		}
	}
}

func TestWavesGoOnWithoutANodeThatStaysUnheard(t *testing.T) {
	inWorld(t, example(t, "service-specific"), func(w *world) {
		w.unconfirmed = "node-4"
		first, began := len(w.history), time.Now()
		drainDelay := w.Machine.State().Effective().GetPolicy().GetDrainDelay().AsDuration() // a drain follows a start after that time
		w.Apply(example(t, "geographic"))
		w.must("webdav has moved", time.Minute, func() bool { return slices.Equal(w.serving("webdav"), []string{"node-7", "node-8"}) })
		for i := first + 1; i < len(w.history); i++ {
			// Only the first of these waves waits for the node. The time is virtual.
			if at := w.history[i].at; at.Sub(w.history[i-1].at) >= longestUnheard+drainDelay && at.Sub(began) > longestUnheard+time.Second {
				t.Fatalf("a later wave waited for the same node again:\n%s", w.story())
			}
		}
		if !slices.Contains(w.serving("imap"), "node-2") {
			t.Errorf("imap left node-2 although its replacement was not heard:\n%s", w.story())
		}
	})
}

func TestADrainBeginsOnlyAfterBalancersHadTimeToUseTheNewNode(t *testing.T) {
	const pool = "name: t\npools: [{name: read, services: [imap], nodes: [%s], all: true}]\npolicy: {drain_delay: 20s}\n"
	inWorld(t, fmt.Sprintf(pool, "node-1"), func(w *world) {
		w.Apply(fmt.Sprintf(pool, "node-2"))
		w.must("both serve", time.Minute, func() bool { return len(w.serving("imap")) == 2 })
		w.quiet("the balancers learn of node-2", 19*time.Second)
		w.must("node-1 has left", time.Minute, func() bool { return slices.Equal(w.serving("imap"), []string{"node-2"}) })
	})
}

func TestADrainDoesNotWaitForAStartOnItsOwnNode(t *testing.T) {
	const pool = "name: t\npools: [{name: read, services: [imap], nodes: [%s], all: true}]\npolicy: {drain_delay: %s}\n"
	inWorld(t, fmt.Sprintf(pool, "node-1", "1s"), func(w *world) {
		w.quiet("the start of node-1 is over", 15*time.Minute)
		w.Apply(fmt.Sprintf(pool, "node-1, node-2", "10m"))
		w.must("both serve", time.Minute, func() bool { return len(w.serving("imap")) == 2 })
		w.Apply(fmt.Sprintf(pool, "node-1", "10m"))
		w.must("node-2 drains", 5*time.Second, func() bool { return slices.Equal(w.serving("imap"), []string{"node-1"}) })
	})
}

func TestADrainByHandDoesNotWaitForNodesThatStartedBeforeIt(t *testing.T) {
	inSite(t, 3, 0, allNodes+"policy: {drain_delay: 10m}\n", func(s *site) {
		s.try(&storev1.DrainNode{Id: "n1", Drained: true})
		s.must("n1 drains", 5*time.Second, func() bool { return !slices.Contains(s.serving("imap"), "n1") })
	})
}
