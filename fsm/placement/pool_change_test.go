package placement

import (
	"cmp"
	"math/rand"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

// assign gives a node a service that is ready.
func (w *world) assign(id, service, pool string, standIn bool) {
	n := w.node(id)
	n.Assignments = slices.DeleteFunc(n.Assignments, func(a *v1.Assignment) bool { return a.Service == service })
	n.Assignments = append(n.Assignments, &v1.Assignment{Service: service, Node: id, Pool: pool, Wanted: v1.Wanted_WANTED_SERVING, StandIn: standIn})
	slices.SortFunc(n.Assignments, func(a, b *v1.Assignment) int { return cmp.Compare(a.Service, b.Service) })
	w.report(n, service, v1.ServiceState_SERVICE_STATE_SERVING)
}

// A rollout changes the pool of each service with a move of its own, and one of these moves
// may wait for approval.
func TestAStandInKeepsItsNewSlotWhileOnlySomeServicesCountForIt(t *testing.T) {
	w := newWorld(t, topologyOf(count("mail", 1, "imap")), plainNodes(2))
	w.kill("node-1")
	w.step()
	w.top.Pools[0].Services = []string{"imap", "smtp-inbound"}
	for _, standIn := range [][2]bool{{true, true}, {true, false}, {false, true}, {false, false}} {
		w.assign("node-2", "imap", "mail", standIn[0])
		w.assign("node-2", "smtp-inbound", "mail", standIn[1])
		if target := w.place(); slots(target) != "mail: node-2" {
			t.Errorf("the target is %s with stand-ins %q for\n%s", slots(target), standInsOf(target), w.sets())
		}
	}
}

// anyUnfinishedWorld draws a cluster in the middle of rollouts and repairs. Nodes serve all or
// some services of a pool, each of them with a slot or as a stand-in. The cluster is small, so
// that nodes compete for the same slots. random gives even odds; rapid prefers small values.
func anyUnfinishedWorld(t *rapid.T, top *v1.Topology, random *rand.Rand) *world {
	w := newWorld(t, top, plainNodes(2+random.Intn(3)))
	for _, n := range w.nodes {
		n.Assignments, n.Reports, n.Zone = nil, nil, []string{"a1", "a2"}[random.Intn(2)]
		for range 1 + random.Intn(2) {
			p := top.Pools[random.Intn(len(top.Pools))]
			for _, service := range p.Services {
				if random.Intn(4) > 0 {
					w.assign(n.Id, service, p.Name, random.Intn(2) == 0)
				}
			}
		}
	}
	for _, service := range five {
		w.floors[service] = uint32(random.Intn(4))
	}
	for range random.Intn(3) {
		w.pass(time.Hour)
		w.breakNode(w.nodes[random.Intn(len(w.nodes))].Id, random)
		w.pass([]time.Duration{0, time.Minute}[random.Intn(2)])
	}
	return w
}

// breakNode kills or cordons a node, or lets one of its services fail or have a backoff.
func (w *world) breakNode(id string, random *rand.Rand) {
	switch n := w.node(id); random.Intn(6) {
	case 0:
		n.Settings.Cordoned = true
	case 1:
		w.backoff(n, five[random.Intn(3)])
	case 2, 3:
		w.report(n, five[random.Intn(3)], v1.ServiceState_SERVICE_STATE_FAILING)
	default:
		w.kill(id)
	}
}

// anySmallTopology draws a topology whose pools are small and have services in common.
func anySmallTopology(t *rapid.T) *v1.Topology {
	top := anyTopology(t, 3)
	for _, p := range top.Pools {
		p.Services, p.Where = rapid.SliceOfNDistinct(rapid.SampledFrom(five[:3]), 1, 3, rapid.ID[string]).Draw(t, "services"), nil
		if size := rapid.IntRange(0, 3).Draw(t, "size"); size < 3 {
			p.Size = &v1.Pool_Count{Count: uint32(max(size, 1))}
		}
		p.Shared = kind(p) != byWeight && rapid.IntRange(0, 3).Draw(t, "shared") == 3
	}
	return top
}

// changePools makes the pool changes of a target on live nodes, except those that are held.
// It makes no other move, and reports whether it changed a record.
func (w *world) changePools(target *Target, held map[string]bool) (changed bool) {
	wanted, standIns := target.Wanted(w.top), target.StandInServices()
	for _, n := range w.nodes {
		n = w.node(n.Id)
		for _, a := range n.Assignments {
			slot := wanted[n.Id][a.Service]
			pool, standIn := cmp.Or(slot, standIns[n.Id][a.Service]), slot == ""
			if pool == "" || pool == a.Pool && standIn == a.StandIn || !node.Live(n) || held[n.Id+" "+a.Service] {
				continue
			}
			a.Pool, a.StandIn, changed = pool, standIn, true
		}
	}
	return changed
}

// A pool change waits for no agent. If pool changes undo each other, the leader writes them
// without a pause.
func TestPoolChangesComeToAnEnd(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		top, random := anySmallTopology(t), rand.New(rand.NewSource(rapid.Int64().Draw(t, "seed")))
		for range 30 {
			w, held := anyUnfinishedWorld(t, top, random), map[string]bool{}
			for _, n := range w.nodes {
				for _, a := range n.Assignments {
					held[n.Id+" "+a.Service] = random.Intn(3) == 0
				}
			}
			var seen []string
			for w.changePools(w.place(), held) {
				if slices.Contains(seen, w.sets()) {
					t.Fatalf("pool changes undo each other:\n%sheld %v, floors %v%s", strings.Join(seen, "then\n"), held, w.floors, w.describe())
				}
				seen = append(seen, w.sets())
			}
		}
	})
}
