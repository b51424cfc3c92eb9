package leader

import (
	"slices"
	"testing"
	"time"

	"roster/fsm"
	"roster/internal/maintenance"
	"roster/internal/node"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

const twoOfFour = "name: t\npools: [{name: mail, services: [imap], count: 2}]\n"

func (s *site) servingNodes() (ids []string) {
	for _, n := range s.Machine.State().Nodes() {
		if node.CountsForFloor(n, "imap") {
			ids = append(ids, n.GetId())
		}
	}
	return ids
}

// withFirstAsSpare moves the slot of n1 to n3, so that the order of the ids alone gives wrong answers.
func (s *site) withFirstAsSpare() {
	s.leader = ""
	s.Must(fsm.Command(&storev1.DrainNode{Id: "n1", Drained: true}))
	s.pass(time.Minute)
	s.Must(fsm.Command(&storev1.DrainNode{Id: "n1"}))
	s.pass(2 * time.Minute)
}

func TestEachNodeServesAgainBeforeTheNextOneBegins(t *testing.T) {
	inSite(t, 4, 0, twoOfFour, func(s *site) {
		s.withFirstAsSpare()
		starts, serves := map[string]int{}, map[string]bool{"n2": true, "n3": true}
		s.each = func() {
			for _, id := range s.all() {
				now := node.Assignment(s.Machine.State().Node(id), "imap") != nil
				if now && !serves[id] {
					starts[id]++
				}
				serves[id] = now
			}
		}
		s.startCommands(func(h *host) {
			if h.id != "n2" && !slices.Contains(s.servingNodes(), "n2") {
				t.Errorf("the work on %s begins while %v serve", h.id, s.servingNodes())
			}
		})
		s.awaitState(finished)
		s.hasWorked("n2", "n3", "n1", "n4")
		if got := s.servingNodes(); !slices.Equal(got, []string{"n2", "n3"}) {
			t.Errorf("%v serve at the end\n%s", got, s.story())
		}
		// One spare replaces both nodes without a drain between, so the sessions of each node end once.
		if starts["n1"] != 1 || starts["n2"] != 1 || starts["n3"] != 1 || starts["n4"] != 0 {
			t.Errorf("the starts were %v\n%s", starts, s.story())
		}
	})
}

func TestWorkThatBreaksANodeFailsItsBakeBesideASpare(t *testing.T) {
	inSite(t, 4, 0, twoOfFour, func(s *site) {
		s.withFirstAsSpare()
		s.startCommands(func(h *host) { h.broken["imap"] = true })
		s.stopsAt("n2", reasons.BakeFailed)
		s.hasWorked("n2")

		// A second maintenance still knows that the drained node had a slot.
		s.Must(fsm.Command(&storev1.AbortMaintenance{}))
		s.pass(2 * time.Minute)
		s.startCommands(func(h *host) { h.broken["imap"] = true })
		s.stopsAt("n2", reasons.BakeFailed)
		s.hasWorked("n2", "n2")

		s.work = func(id string) v1.MaintenanceOutcome {
			clear(s.hosts[id].broken)
			return succeeded
		}
		s.resume()
		s.awaitState(finished)
	})
}

func TestANodeThatCanNoLongerServeItsPoolIsNotDone(t *testing.T) {
	inSite(t, 4, 0, twoOfFour, func(s *site) {
		s.startCommands(func(h *host) {
			s.services = []string{"pop3"}
			s.boot(h.id)
		})
		s.stopsAt("n1", reasons.BakeFailed)
		if why := s.entry("n1").GetFailure().GetDetails()[0]; why.GetCode() != reasons.SlotNotRegained {
			t.Errorf("n1 has failed for %v", why)
		}
		s.Must(fsm.Command(&storev1.CordonNode{Id: "n1", Cordoned: true}))
		s.work = s.succeeds
		s.resume()
		s.await("the operator goes on without n1", func() bool { return s.entry("n1").GetPhase() == maintenance.Done })
	})
}
