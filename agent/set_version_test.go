package agent

import (
	"testing"
	"testing/synctest"
	"time"

	v1 "roster/proto/roster/v1"
)

// of returns a set with an epoch and a generation. The set supersedes the
// second version, if that is not 0 0.
func of(epoch, generation, overEpoch, overGeneration uint64, wants ...any) *v1.AssignmentSet {
	s := set(generation, wants...)
	s.Epoch = epoch
	if overEpoch != 0 {
		s.Supersedes = &v1.SetVersion{Epoch: overEpoch, Generation: overGeneration}
	}
	return s
}

func TestAnAgentThatIsAheadKeepsServingAndReportsIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newFixture(t, "imap", "jmap")
		m := r.net.member(t, "127.0.0.1:1")
		m.sendSet(set(90, "imap", serving))
		r.start()
		r.waitFor("imap serves", r.hasState("imap", isServing))
		if m.last().GetAhead() {
			t.Fatal("it says that it is ahead")
		}
		m.sendSet(set(50, "jmap", serving))
		r.waitFor("it says that it is ahead", func() bool { return m.last().GetAhead() })
		advance(time.Minute)
		if h := m.last(); !h.GetAhead() || h.GetGeneration() != 90 {
			t.Fatalf("heartbeat: %v", h)
		}
		r.stop()
		r.start()
		r.waitFor("it says so after a restart", func() bool { return m.last().GetAhead() })
		if got := r.driver.callLog(); got != "start imap" {
			t.Fatalf("calls: %s", got)
		}
		// A set that supersedes the held one is accepted although it is older.
		m.sendSet(of(1, 51, 1, 90, "jmap", serving))
		r.waitFor("jmap serves", func() bool { return r.hasState("jmap", isServing)() && r.hasState("imap", isStopped)() })
		r.waitFor("it says that it is not ahead any more", func() bool { return !m.last().GetAhead() })
		if _, g := r.agent.Held(); g != 51 {
			t.Fatalf("holds generation %d", g)
		}
		// A superseded set is never accepted again, not even after a restart.
		did := r.driver.callLog()
		r.stop()
		r.start()
		for _, g := range []uint64{90, 51, 50, 89, 7} {
			m.sendSet(set(g, "imap", serving))
			advance(10 * time.Second)
		}
		if got := r.driver.callLog(); got != did {
			t.Fatalf("it went back: %s", got)
		}
		m.sendSet(of(1, 52, 1, 90, "imap", serving))
		r.waitFor("imap serves", r.hasState("imap", isServing))
	})
}

func TestAnAgentOfALaterEpochIsAhead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newFixture(t, "imap", "jmap")
		m := r.net.member(t, "127.0.0.1:1")
		m.sendSet(of(9, 3, 0, 0, "imap", serving))
		m.with(func() { m.epoch = 9 })
		r.start()
		r.waitFor("imap serves", r.hasState("imap", isServing))
		m.stop()
		old := r.net.member(t, "127.0.0.1:2") // restored from a backup; it sends no set
		r.waitFor("it says that it is ahead", func() bool { return old.last().GetAhead() })
		old.sendSet(of(1, 4, 9, 3, "jmap", serving))
		r.waitFor("it follows again", func() bool { return !old.last().GetAhead() && r.hasState("jmap", isServing)() })
	})
}
