package status

import (
	"slices"
	"testing"

	"roster/fsm"
	"roster/fsm/placement"
	"roster/fsm/planner"
	"roster/fsm/rollout"
	"roster/integration/rig/fixture"
	"roster/internal/node"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

func TestAnObserverThatJoinsGetsClientsOnlyWhenThePoolsAskForIt(t *testing.T) {
	doubt := []*v1.Notice{{Unknown: v1.Observed_OBSERVED_HEALTH, Text: "the check has never passed"}}
	for name, c := range map[string]struct {
		pool    string
		notices []*v1.Notice
		placed  bool
	}{
		"a pool of other nodes":      {"count: 2, nodes: [n-1, n-2]", nil, false},
		"a pool that lacks any node": {"count: 3", nil, false},
		"a pool of all nodes":        {"all: true", nil, true},
		"half-built":                 {"all: true", doubt, false},
		"named":                      {"count: 3, nodes: ['n-[1-3]']", doubt, true},
	} {
		t.Run(name, func(t *testing.T) {
			log := fixture.New(t)
			log.Apply("name: t\npools: [{name: imap, services: [imap], " + c.pool + "}]")
			for _, id := range []string{"n-1", "n-2"} {
				log.Register(id, "imap")
				log.Move(id, v1.Action_ACTION_START, "imap", "test", "imap")
				log.Obey(id)
			}
			claims := fixture.Claims("imap")
			claims.Mode = v1.AgentMode_AGENT_MODE_OBSERVE
			log.RegisterAs("n-3", fixture.Instance("n-3"), claims)
			report(log, "n-3", func(r *storev1.ReportNode) {
				r.Reports = []*v1.ServiceReport{{Service: "imap", State: v1.ServiceState_SERVICE_STATE_SERVING, Notices: c.notices}}
			})
			wantPlaced(t, log.Machine.State(), false)
			cluster := planner.Cluster(log.Machine.State(), log.Machine.State().Effective(), log.Machine.State().Time())
			target, err := placement.Place(cluster.Placement(cluster.Topology))
			if err != nil {
				t.Fatal(err)
			}
			for _, m := range rollout.Next(cluster.Rollout(cluster.Topology, target)).Moves {
				log.Move(m.GetNode(), m.GetAction(), m.GetPool(), "test", m.GetService())
			}
			wantPlaced(t, log.Machine.State(), c.placed)
		})
	}
}

func wantPlaced(t *testing.T, state *fsm.State, want bool) {
	t.Helper()
	s, n := of(state), state.Node("n-3")
	gets := planner.Cluster(state, state.Effective(), state.Time()).Traffic(nil).GetsClients(n, "imap")
	named := slices.Contains(reasons.Keys(s.GetSentences()), "NODE_UNPLACED node=n-3 services=imap")
	if gets != want || node.CountsForFloor(n, "imap") != want || (s.GetServices()["imap"].GetReady() == 3) != want || named == want {
		t.Errorf("want placed %v; it gets clients: %v, status: %v", want, gets, reasons.Keys(s.GetSentences()))
	}
}

func TestStatusNamesANodeWithAnOddCapacity(t *testing.T) {
	log := serving(t)
	log.Must(fsm.Command(&storev1.UpdateNode{Id: "n-2", Capacity: new(uint32(16000))}))
	if got := reasons.Keys(of(log.Machine.State()).GetSentences()); !slices.Contains(got, "ODD_CAPACITY capacity=16000 counted=1000 node=n-2 usual=100") {
		t.Errorf("status says %q", got)
	}
}
