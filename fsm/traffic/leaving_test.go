package traffic

import (
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	v1 "roster/proto/roster/v1"
)

// weightsOf returns the weight of each node if the first ones leave.
func weightsOf(nodes []*v1.Node, leave int) (weights []uint32) {
	rule := New(Cluster{Nodes: nodes, Leaves: func(node, _ string) bool {
		return slices.ContainsFunc(nodes[:leave], func(n *v1.Node) bool { return n.GetId() == node })
	}})
	for _, n := range nodes {
		weights = append(weights, rule.Weight(n, "imap", 0))
	}
	return weights
}

func TestANodeThatLeavesLaterGetsFewClients(t *testing.T) {
	for _, c := range []struct {
		nodes string
		leave int
		want  []uint32
	}{
		{"ready ready", 1, []uint32{1, 100}},
		{"ready ready ready ready", 3, []uint32{34, 34, 34, 100}},
		{"ready ready", 2, []uint32{100, 100}},
		{"ready starting", 1, []uint32{100, 100}},
		{"ready ready ready sick down draining", 2, []uint32{25, 25, 100, 100, 100, 100}},
		{"ready@a ready@b", 1, []uint32{100, 100}},
	} {
		if got := weightsOf(nodesOf(c.nodes), c.leave); !slices.Equal(got, c.want) {
			t.Errorf("%s, of which %d leave: %v, want %v", c.nodes, c.leave, got, c.want)
		}
	}
}

func TestOnlyPlannedWorkAndLoadGiveATemporaryWeight(t *testing.T) {
	nodes := nodesOf("ready ready ready sick sick sick sick")
	for _, n := range nodes {
		n.Capacity = 100
	}
	nodes[1].Capacity = 50
	weights := func(rule *Rule, i int, load uint32) [2]uint32 {
		var s v1.BackendServer
		rule.SetWeights(&s, nodes[i], "imap", load)
		return [2]uint32{s.GetWeight(), s.GetLastingWeight()}
	}
	calm := New(Cluster{Nodes: nodes})
	planned := New(Cluster{Nodes: nodes, Leaves: func(node, _ string) bool { return node == nodes[1].GetId() }})
	for name, c := range map[string][2][2]uint32{
		"capacity":     {weights(calm, 1, 0), {50, 0}},
		"load":         {weights(calm, 1, 25), {13, 50}},
		"planned work": {weights(planned, 1, 0), {1, 50}},
		"sick":         {weights(calm, 3, 25), {1, 0}},
	} {
		if c[0] != c[1] {
			t.Errorf("%s: %v, want %v", name, c[0], c[1])
		}
	}
}

func TestNoNodeGetsMoreThanTwiceItsShareAndNoWeightCouldBeLower(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		nodes := nodesOf(strings.Repeat("ready ", rapid.IntRange(2, 30).Draw(t, "nodes")))
		for _, n := range nodes {
			n.Capacity = rapid.Uint32Range(1, 400).Draw(t, "capacity")
		}
		leave := rapid.IntRange(1, len(nodes)-1).Draw(t, "leave")
		full, lowered := weightsOf(nodes, 0), weightsOf(nodes, leave)
		var before, after, lower uint32
		for i := range nodes {
			before, after, lower = before+full[i], after+lowered[i], lower+lowered[i]
			if i < leave {
				lower--
			} else if lowered[i] != full[i] {
				t.Fatalf("a node that stays: %v became %v", full, lowered)
			}
		}
		if 2*after < before || 2*lower >= before && slices.Max(lowered[:leave]) > 1 {
			t.Fatalf("%v became %v", full, lowered)
		}
	})
}
