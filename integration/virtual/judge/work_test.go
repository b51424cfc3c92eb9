package judge

import (
	"fmt"
	"testing"
	"time"
)

func TestACommandBeginsOnlyIfAMajorityWorksElsewhere(t *testing.T) {
	begins := func(third Member, commands ...string) *builder {
		return newBuilder().look(30, 0, func(l *Observation) {
			l.Members = []Member{{Host: "n1", Works: true}, {Host: "n2", Works: true}, third}
			for _, node := range commands {
				l.Hosts[node] = Host{Work: true}
			}
		})
	}
	begins(Member{Works: true}, "n1").breaks(t)
	begins(Member{Works: true}, "n1", "n2").breaks(t, "work/quorum")
	begins(Member{LastWorked: time.Unix(28, 0)}, "n1").breaks(t)
	begins(Member{LastWorked: time.Unix(10, 0)}, "n1").breaks(t, "work/quorum")
	begins(Member{}, "n9").breaks(t)
}

func TestADrainLetsSessionsLastUntilItsTimeoutOrDeadline(t *testing.T) {
	cuts := func(second float64, deadline time.Duration) *builder {
		b := newBuilder().serve("n1", "n2").floor(1, 2).look(19, 2, host("n1", func(h *Host) { h.Deadline = deadline }))
		b.at(20, Fact{Kind: Ordered, Order: OnNode, Node: "n1", Drain: ByOperator}).set(20, "n1", 2, map[string]Want{"imap": Draining})
		return b.at(second, Fact{Kind: Cut, Node: "n1", Service: "imap", Closed: true})
	}
	cuts(116, 0).breaks(t)
	cuts(110, 0).breaks(t, "work/session-cut-early")
	cuts(50, 30*time.Second).breaks(t)
	cuts(40, 30*time.Second).breaks(t, "work/session-cut-early")
}

func TestNothingMovesInTheScopeOfAFreeze(t *testing.T) {
	drains := func(second float64, node string) *builder {
		freeze := Fact{Kind: Frozen, Freeze: Freeze{Node: "n1", From: time.Unix(20, 0), Until: time.Unix(40, 0)}}
		return newBuilder().serve("n1", "n2").floor(1, 2).at(20, freeze).set(second, node, 2, map[string]Want{"imap": Draining})
	}
	drains(30, "n1").breaks(t, "consent/move-under-a-freeze")
	drains(30, "n2").breaks(t)
	drains(41, "n1").breaks(t)
	drains(30, "n1").at(25, Fact{Kind: Restored}).breaks(t)
	drains(18, "n1").at(23, stops("n1")).breaks(t, "consent/port-closes-under-a-freeze")
}

func TestSafeModeBeginsUnlessTheLostNodesAreOnePlace(t *testing.T) {
	lose := func(safeMode bool, regions ...string) *builder {
		lost := func(l *Observation) {
			for i, region := range regions {
				host(fmt.Sprint("n", i+1), func(h *Host) { h.Region, h.Heard, h.Silent, h.Faulty = region, false, true, true })(l)
			}
		}
		return newBuilder().at(0, applied(0)).looks(1, 10, 6, lost).looks(11, 30, 6, both(lost, func(l *Observation) { l.SafeMode = safeMode }))
	}
	lose(true, "a", "a", "b").breaks(t)
	lose(false, "a", "a", "b").breaks(t, "safe-mode/does-not-begin")
	lose(false, "a", "a", "a").breaks(t)
	lose(true, "a", "a", "a").breaks(t, "safe-mode/begins/one-place")
	lose(true, "a", "b").breaks(t, "safe-mode/begins/too-few")
}
