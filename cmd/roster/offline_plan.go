package main

import (
	"errors"
	"fmt"

	"roster/fsm/placement"
	"roster/fsm/topology"
	v1 "roster/proto/roster/v1"
)

// impossible adds a fix to the error of a topology that no nodes could fill.
func impossible(err error) error {
	if errors.Is(err, placement.ErrImpossible) {
		return fmt.Errorf("%w\n  fix: change the topology; no number of nodes helps", err)
	}
	return err
}

// plan returns the same answer as a member of a real cluster.
func (c *simulatedCluster) plan() (*v1.PlanTopologyResponse, error) {
	plan, err := c.Plan(c.wanted)
	if err != nil {
		return nil, impossible(err)
	}
	c.lines.Mark(plan.GetConflicts())
	return &v1.PlanTopologyResponse{Plan: plan, Changes: topology.Diff(c.from, c.wanted)}, nil
}
