package leader

import (
	"slices"
	"testing"
	"time"

	"roster/integration/rig/require"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

func (w *world) inSafeMode() bool { return w.Machine.State().SafeMode() != nil }

func TestAllAgentsCutOffForLongMoveNothingAndNeitherDoesTheirReturn(t *testing.T) {
	for _, name := range []string{"unified", "service-specific", "weighted", "paired", "geographic", "mixed"} {
		t.Run(name, func(t *testing.T) {
			inEachLead(t, example(t, name), func(w *world, change func()) {
				before, moves := w.sets(), len(w.history)
				w.cut(w.all()...)
				w.run(20 * time.Second)
				if !w.inSafeMode() {
					t.Error("all nodes are silent, and Roster is not in safe mode")
				}
				change()
				w.run(40 * time.Second) // down_after is 10 s
				// The nodes return one after the other, when their pauses end.
				for _, id := range w.all() {
					w.restore(id)
					w.run(400 * time.Millisecond)
					if id == "node-3" {
						change()
					}
				}
				w.run(10 * time.Minute)
				if len(w.history) != moves || w.sets() != before {
					t.Errorf("moved:\n%s", formatMoves(w.history[moves:]))
				}
				if w.inSafeMode() {
					t.Error("all nodes are heard, and Roster stays in safe mode")
				}
			})
		})
	}
}

// The guard decides in the same command that marks the first nodes down. One pass
// later, moves would already have begun.
func TestSafeModeBeginsInThePassThatMarksNodesDown(t *testing.T) {
	inWorld(t, spare, func(w *world) {
		before := len(w.Commands())
		w.cut("node-1", "node-3", "node-5", "node-7", "node-9")
		w.run(20 * time.Second)
		for _, c := range w.Commands()[before:] {
			states := c.GetSetNodeStates()
			if !slices.ContainsFunc(states.GetChanges(), func(s *storev1.NodeStateChange) bool { return s.GetState() == isDown }) {
				continue
			}
			if states.GetSafeMode().GetSafeMode().GetSilentNodeCount() != 5 {
				t.Errorf("the first command that marks nodes down says of safe mode: %v", states.GetSafeMode())
			}
			return
		}
		t.Fatal("nothing was marked down")
	})
}

// The last heartbeats of nodes that are cut off together are up to an interval apart.
// With the shortest down_after, the first are down when the last are not silent yet.
func TestNodesThatAreCutOffTogetherLoseNothing(t *testing.T) {
	const file = `
name: fast
pools:
  - {name: imap, services: [imap], count: 1, nodes: [node-1]}
  - {name: mx,   services: [smtp], count: 4}
policy: {down_after: 6s}
`
	inWorld(t, file, func(w *world) {
		moves := len(w.history)
		all := w.all()
		w.cut(all[:len(all)-1]...)
		w.run(2600 * time.Millisecond) // an interval, and some delay
		w.cut(all[len(all)-1])
		w.run(time.Minute)
		if starts := w.count(moves, v1.Action_ACTION_START, nil); len(w.history) != moves+starts || !w.inSafeMode() {
			t.Errorf("safe mode: %t; moves:\n%s", w.inSafeMode(), formatMoves(w.history[moves:]))
		}
	})
}

func TestInSafeModeOnlyStandInsStartUntilTheNodesAreHeard(t *testing.T) {
	inEachLead(t, spare, func(w *world, change func()) {
		silent := []string{"node-1", "node-2", "node-4", "node-7"}
		moves := len(w.history)
		w.cut(silent...)
		w.must("safe mode begins", time.Minute, w.inSafeMode)
		change()
		w.run(5 * time.Minute)
		for _, h := range w.history[moves:] {
			if m := h.move; m.GetAction() != v1.Action_ACTION_START || !m.GetStandIn() {
				t.Errorf("in safe mode: %s", formatMoves([]timedMove{h}))
			}
		}
		if n := w.count(moves, v1.Action_ACTION_START, nil); n != 4 {
			t.Errorf("%d starts in safe mode; the three spares have room for 4 services\n%s", n, formatMoves(w.history[moves:]))
		}
		mode := w.Machine.State().SafeMode()
		if mode.GetSilentNodeCount() != 4 || mode.GetRegisteredNodeCount() != 10 || reasons.Text(mode.GetReason()) == "" {
			t.Errorf("safe mode: %v", mode)
		}
		// First 4 of 10 nodes are silent, then 2, then 1. Only 1 is below half of 30 %.
		w.restore("node-1", "node-2")
		w.run(30 * time.Second)
		if !w.inSafeMode() {
			t.Error("two of ten are silent: more than half of safe_mode_above, and safe mode is over")
		}
		w.restore("node-4")
		w.must("safe mode ends", time.Minute, func() bool { return !w.inSafeMode() })
		w.restore("node-7")
		w.run(2 * time.Hour)
		w.quiet("all is in its place", time.Hour)
		if standIns := w.standIns(); len(standIns) > 0 {
			t.Errorf("stand-ins left: %v", standIns)
		}
	})
}

func TestAfterSafeModeMaxRepairsGoOn(t *testing.T) {
	inEachLead(t, spare, func(w *world, change func()) {
		w.cut("node-1", "node-2", "node-4", "node-5", "node-7")
		w.must("safe mode begins", time.Minute, w.inSafeMode)
		w.run(14 * time.Minute)
		if w.Machine.State().SafeMode().GetSlow() {
			t.Error("slow before safe_mode_max")
		}
		change()
		w.must("it is slow", 2*time.Minute, func() bool { return w.Machine.State().SafeMode().GetSlow() })
		w.must("pools are repaired", 10*time.Minute, func() bool { return w.answering()["webdav"] >= 3 && w.answering()["imap"] >= 3 })
	})
}

func TestTheOperatorEndsSafeMode(t *testing.T) {
	inEachLead(t, spare, func(w *world, change func()) {
		w.kill("node-1", "node-2", "node-4", "node-7")
		w.must("safe mode begins", time.Minute, w.inSafeMode)
		w.Must(&storev1.Command{Command: &storev1.Command_ExitSafeMode{ExitSafeMode: &storev1.ExitSafeMode{Reason: "they burn"}}})
		change()
		w.run(20 * time.Second)
		if w.inSafeMode() {
			t.Error("safe mode begins though an operator prevented it")
		}
		w.must("pools are repaired", 10*time.Minute, func() bool { return w.answering()["webdav"] >= 3 && w.answering()["imap"] >= 3 })
	})
}

func TestAWholeZoneOrRegionIsNoReasonForSafeMode(t *testing.T) {
	require.Long(t)
	for what, lost := range map[string][]string{
		"zone c1":  {"node-7", "node-8"},
		"region a": {"node-1", "node-2", "node-3"},
		"region c": {"node-7", "node-8", "node-9", "node-10"},
	} {
		t.Run(what, func(t *testing.T) {
			for _, name := range []string{"unified", "service-specific", "paired", "geographic", "mixed"} {
				t.Run(name, func(t *testing.T) {
					inEachLead(t, example(t, name), func(w *world, change func()) {
						before := w.sets()
						w.kill(lost...)
						w.run(6 * time.Second)
						change()
						w.must("they are down", time.Minute, func() bool { return w.state(lost[len(lost)-1]) == isDown })
						w.must("every floor is kept", 10*time.Second, w.floorsMet)
						if w.inSafeMode() {
							t.Errorf("safe mode: %v", w.Machine.State().SafeMode())
						}
						w.run(time.Minute)
						change()
						w.restore(lost...)
						w.must("all is as it was", 10*time.Minute, func() bool { return w.sets() == before })
						w.quiet("all is as it was", time.Hour)
					})
				})
			}
		})
	}
}

func TestSessionsThatBreakAloneAreNoReasonForSafeMode(t *testing.T) {
	inWorld(t, spare, func(w *world) {
		w.cut("node-10")
		w.run(9 * time.Second)
		// A member dies, and its sessions end. The agents connect to another member a
		// moment later.
		for _, id := range []string{"node-1", "node-3", "node-4", "node-6", "node-8"} {
			w.view.Ended("m1", id)
			w.cut(id)
		}
		w.run(2 * time.Second) // node-10 is marked down in this time
		if w.state("node-10") != isDown {
			t.Fatal("node-10 is not down: the test shows nothing")
		}
		if w.inSafeMode() {
			t.Errorf("broken sessions count as silence: %v", w.Machine.State().SafeMode())
		}
	})
}

func TestAnAgentThatLooksForAnotherMemberDoesNotBeginSafeMode(t *testing.T) {
	for name, tc := range map[string]struct {
		dead  []string
		after time.Duration
	}{
		"three nodes are being marked down": {[]string{"node-1", "node-4", "node-9"}, 5500 * time.Millisecond},
		"three nodes are down":              {[]string{"node-1", "node-4", "node-9"}, 30 * time.Second},
		"a region is being marked down":     {[]string{"node-1", "node-2", "node-3"}, 5500 * time.Millisecond},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, spare, func(w *world) {
				w.kill(tc.dead...)
				w.run(tc.after)
				w.cut("node-7")
				if _, began := w.runUntil(5*time.Second, w.inSafeMode); began {
					t.Errorf("safe mode: %v", w.Machine.State().SafeMode())
				}
			})
		})
	}
}
