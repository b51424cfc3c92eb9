package scale

import (
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"pgregory.net/rapid"

	"roster/fsm/placement"
	"roster/fsm/topology"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

var services = []string{"imap", "smtp-inbound", "pop3"}

// randomWorld has up to three pools with `scale`, and perhaps one without. It may be nil.
func randomWorld(t *rapid.T) *world {
	source, floors := "pools:\n", "services:\n"
	for _, service := range services[:rapid.IntRange(1, 3).Draw(t, "pools")] {
		least := rapid.IntRange(1, 2).Draw(t, "min")
		source += fmt.Sprintf("  - {name: %s, services: [%[1]s], priority: %d, scale: {metric: sessions, target: 100, min: %d, max: %d, shrink_after: 100s}%s}\n",
			service, rapid.IntRange(0, 1).Draw(t, "priority"), least, least+rapid.IntRange(1, 7).Draw(t, "more"),
			rapid.SampledFrom([]string{"", "", ", spread: [zone]", ", where: {region: [a, b]}"}).Draw(t, "rule"))
		floors += fmt.Sprintf("  - {name: %s, floor: %d}\n", service, rapid.IntRange(1, 2).Draw(t, "floor"))
	}
	if size := rapid.SampledFrom([]string{"", "all: true", "all: true, min: 2", "weight: 1", "count: 2"}).Draw(t, "web"); size != "" {
		source += "  - {name: web, services: [jmap], " + size + "}\n"
		floors += fmt.Sprintf("  - {name: jmap, floor: %d}\n", rapid.IntRange(1, 2).Draw(t, "floor"))
	}
	nodes := topology.SampleNodes(rapid.IntRange(8, 14).Draw(t, "nodes"))
	if rapid.Bool().Draw(t, "unequal") {
		for _, n := range nodes {
			n.Capacity = rapid.SampledFrom([]uint32{50, 100, 200}).Draw(t, "capacity")
		}
	}
	w := newWorld(t, source+floors+rapid.SampledFrom([]string{"", "", "", "survives: {nodes: 1}"}).Draw(t, "survives"), nodes)
	if w.fault() != nil {
		return nil // apply would refuse it
	}
	return w
}

// fault returns a size, a floor or a promise that does not hold, or nil.
func (w *world) fault() any {
	for _, s := range w.Sizes {
		if rule := slice.Find(w.Topology.GetPools(), (*v1.Pool).GetName, s.GetPool()).GetScale(); s.GetSize() < rule.GetMin() || s.GetSize() > rule.GetMax() || len(w.with(s.GetPool())) != int(s.GetSize()) {
			return s
		}
	}
	for _, s := range w.Topology.GetServices() {
		if len(w.with(s.GetName())) < int(s.GetFloor()) {
			return s
		}
	}
	if target, _ := placement.Place(w.Placement(w.Topology)); len(target.Shortages) > 0 {
		return target.Shortages
	}
	if unkept, _ := w.BrokenPromises(w.Topology); len(unkept) > 0 {
		return unkept
	}
	return nil
}

func (w *world) drawLoads(t *rapid.T) {
	for _, service := range services {
		w.load[service] = float64(rapid.IntRange(0, 1200).Draw(t, service))
	}
}

func TestWithAnyFiguresAllRulesHoldAndConstantLoadSettles(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := randomWorld(t)
		if w == nil {
			return
		}
		check := func() {
			if fault := w.fault(); fault != nil {
				t.Fatalf("after %v: %v", w.changes, fault)
			}
		}
		for range rapid.IntRange(1, 4).Draw(t, "phases") {
			w.drawLoads(t)
			w.wrong = map[string][]*v1.Figure{}
			if rapid.Bool().Draw(t, "nonsense") {
				value := rapid.SampledFrom([]float64{0, -5, 3000, 1e30, math.NaN()}).Draw(t, "value")
				w.wrong[rapid.SampledFrom(w.with("imap")).Draw(t, "node")] = sessions("imap", value)
			}
			w.run(time.Duration(rapid.IntRange(1, 40).Draw(t, "decisions"))*Every, check)
		}
		clear(w.wrong)
		w.run(time.Hour, check)
		if late := w.run(20 * time.Minute); len(late) > 0 {
			t.Fatalf("under constant load: %v, after %v", late, w.changes)
		}
	})
}

func TestTwoPoolsNeverTakeTurnsWithANode(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := randomWorld(t)
		if w == nil {
			return
		}
		w.drawLoads(t)
		mean, random := map[string]float64{}, rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 0))
		maps.Copy(mean, w.load)
		w.run(10 * time.Minute)
		taken := map[[2]string]int{}
		for range 100 {
			for _, service := range services {
				w.load[service] = mean[service] * (0.85 + 0.3*random.Float64())
			}
			for range 2 {
				changes := w.run(Every)
				for _, from := range changes {
					for _, to := range changes {
						if from.to < from.from && to.to > to.from {
							taken[[2]string{from.pool, to.pool}]++
						}
					}
				}
			}
		}
		// The first peaks of the noise may correct a balance once.
		for pair, times := range taken {
			if times > 1 && taken[[2]string{pair[1], pair[0]}] > 1 {
				t.Fatalf("%v in %v", taken, w.changes)
			}
		}
	})
}
