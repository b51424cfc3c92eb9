package whatif

import (
	"errors"
	"slices"
	"testing"
	"time"

	"roster/fsm/topology"
)

func TestAPlanWithADrainStartsTheReplacementFirst(t *testing.T) {
	top, err := topology.Parse("t.yaml", []byte("name: t\npools: [{name: mail, services: [imap], count: 2}]\npolicy: {rebalance: approve}"))
	if err != nil {
		t.Fatal(err)
	}
	c, err := Offline(topology.SampleNodes(3), top, time.Unix(1e9, 0))
	if err != nil {
		t.Fatal(err)
	}
	drained, err := c.WithDrains([]string{"node-1"}, nil)
	if err != nil {
		t.Fatal(err)
	}
	plan, err := drained.Plan(nil)
	var moves []string
	for _, wave := range plan.GetWaves() {
		for _, m := range wave.GetMoves() {
			moves = append(moves, m.GetAction().String()+" "+m.GetNode())
		}
	}
	if err != nil || !slices.Equal(moves, []string{"ACTION_START node-3", "ACTION_DRAIN node-1", "ACTION_STOP node-1"}) || c.Nodes[0].GetSettings().GetDrain() != nil {
		t.Errorf("%v, %v", moves, err)
	}
	if _, err := c.WithDrains(nil, []string{"node-9"}); !errors.Is(err, ErrUnknownNode) {
		t.Errorf("an unknown node: %v", err)
	}
}
