package load

import (
	"math"
	"slices"
	"strconv"
	"testing"

	"pgregory.net/rapid"

	"roster/fsm/whatif"
	v1 "roster/proto/roster/v1"
)

var scaledAndFixed = []*v1.Pool{{Name: "scaled", Size: &v1.Pool_Scale{Scale: &v1.Scale{}}}, {Name: "fixed"}}

// poolOf returns ready nodes of the pool with `scale`.
func poolOf(count int) (nodes []*v1.Node) {
	for i := range count {
		nodes = append(nodes, &v1.Node{
			Id: strconv.Itoa(i), State: v1.NodeState_NODE_STATE_UP, Capacity: 100,
			Claims:      &v1.NodeClaims{Services: []*v1.ServiceClaim{{Name: "imap"}}},
			Assignments: []*v1.Assignment{{Service: "imap", Pool: "scaled", Wanted: v1.Wanted_WANTED_SERVING}},
			Reports:     []*v1.ServiceReport{{Service: "imap", State: v1.ServiceState_SERVICE_STATE_SERVING}},
		})
	}
	return nodes
}

func weightUnder(b balance, nodes []*v1.Node, i int, leaves func(node, service string) bool) uint32 {
	return (&whatif.Cluster{Nodes: nodes}).Traffic(leaves).Weight(nodes[i], "imap", b.percents[nodeService{nodes[i].GetId(), "imap"}])
}

// stepWith takes a step, and returns the weights. A negative count is unknown.
func stepWith(b *balance, nodes []*v1.Node, sessions ...float64) (weights []float64) {
	*b = b.next(nodes, scaledAndFixed, func(node, _ string) (float64, bool) {
		i, _ := strconv.Atoi(node)
		return sessions[i], sessions[i] >= 0
	})
	for i := range nodes {
		weights = append(weights, float64(weightUnder(*b, nodes, i, nil)))
	}
	return weights
}

func TestNewSessionsGoToTheEmptierNodes(t *testing.T) {
	for name, c := range map[string]struct {
		change         func([]*v1.Node)
		sessions, want []float64
	}{
		"a new node":       {nil, []float64{1000, 1000, 0}, []float64{30, 30, 100}},
		"nearly even":      {nil, []float64{1050, 1000, 950}, []float64{100, 100, 100}},
		"few sessions":     {nil, []float64{3, 1, 0}, []float64{100, 100, 100}},
		"no figures":       {nil, []float64{1000, -1, -1}, []float64{100, 100, 100}},
		"even by capacity": {func(n []*v1.Node) { n[0].Capacity = 200 }, []float64{2000, 1000, 1000}, []float64{100, 50, 50}},
		"another store":    {func(n []*v1.Node) { n[2].Claims.Services[0].Storage = "b" }, []float64{1000, 1000, 0}, []float64{100, 100, 100}},
		// The third node still gets about a third.
		"another pool": {func(n []*v1.Node) { n[2].Assignments[0].Pool = "fixed" }, []float64{1000, 0, 0}, []float64{20, 100, 60}},
		"no scale": {func(all []*v1.Node) {
			for _, n := range all {
				n.Assignments[0].Pool = "fixed"
			}
		}, []float64{1000, 1000, 0}, []float64{100, 100, 100}},
	} {
		nodes := poolOf(3)
		if c.change != nil {
			c.change(nodes)
		}
		if got := stepWith(new(balance), nodes, c.sessions...); !slices.Equal(got, c.want) {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}

func TestALeavingNodeGetsFewClientsAlthoughItIsEmpty(t *testing.T) {
	nodes, b := poolOf(3), balance{}
	stepWith(&b, nodes, 1000, 1000, 0)
	last := func(node, _ string) bool { return node == "2" }
	if stays, leaves := weightUnder(b, nodes, 0, last), weightUnder(b, nodes, 2, last); stays != 100 || leaves != 1 {
		t.Errorf("the weights are %v and %v", stays, leaves)
	}
}

func TestNoCountsTakeMoreThanFourFifthsOfAWeight(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		nodes, b := poolOf(rapid.IntRange(1, 6).Draw(t, "nodes")), balance{}
		for range 20 {
			sessions := rapid.SliceOfN(rapid.SampledFrom([]float64{-1, 0, 7, 1000, 1e15}), len(nodes), len(nodes)).Draw(t, "sessions")
			if weights := stepWith(&b, nodes, sessions...); slices.Min(weights) < 20 || slices.Max(weights) != 100 {
				t.Fatalf("the weights are %v", weights)
			}
		}
	})
}

func TestNoCountsGiveANodeMoreThanTwiceItsShare(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		sessions := rapid.SliceOfN(rapid.SampledFrom([]float64{-1, 0, 1000, 1000, 1e15}), 1, 12).Draw(t, "sessions")
		weights, sum := stepWith(new(balance), poolOf(len(sessions)), sessions...), 0.0
		for _, weight := range weights {
			sum += weight
		}
		if slices.Max(weights) > 2*sum/float64(len(weights)) {
			t.Fatalf("the weights are %v", weights)
		}
	})
}

// Sessions follow the weights, and the counts are three steps old.
func TestWeightsSettleWithShortAndLongSessions(t *testing.T) {
	for _, lifetime := range []float64{1, 3, 10, 60, 360} { // in steps
		nodes, b := poolOf(3), balance{}
		counts := slices.Repeat([][]float64{{3000, 3000, 0}}, 3)
		var weights []float64
		changes, overshoot := 0, 0.0
		for step := range 2000 {
			next := stepWith(&b, nodes, counts[step]...)
			if step > 100+int(lifetime)*2 && !slices.Equal(next, weights) {
				changes++
			}
			weights = next
			now := slices.Clone(counts[len(counts)-1])
			for i := range now {
				now[i] += (6000*weights[i]/(weights[0]+weights[1]+weights[2]) - now[i]) / lifetime
			}
			if counts = append(counts, now); step > 40 {
				overshoot = max(overshoot, now[2]/2000-1)
			}
		}
		if last := counts[len(counts)-1]; changes > 0 || math.Abs(last[2]-2000) > 100 || overshoot > 0.15 {
			t.Errorf("sessions of %v steps: %d late changes, %.0f sessions, %.0f %% too many", lifetime, changes, last, 100*overshoot)
		}
	}
}
