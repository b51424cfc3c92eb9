package main

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"roster/cmd/internal/connect"
	"roster/cmd/internal/exit"
	"roster/fsm/record"
	"roster/proto/english"
	v1 "roster/proto/roster/v1"
)

// costOfRemoval returns sentences about what the cluster loses if a node is
// removed by force. If the status cannot be read, it says so and does not stop
// the removal.
func (sh *shell) costOfRemoval(ctx context.Context, link *connect.Link, node string) []string {
	s, err := sh.status(ctx, link, false)
	if err != nil {
		return []string{"What it costs is not known: " + exit.Sentence(err) + "."}
	}
	cost := removalCost(s, node)
	found, err := call(ctx, sh, v1.NewNodeServiceClient(link).GetNode, &v1.GetNodeRequest{Id: node})
	if err != nil {
		return cost // the removal will report the error
	}
	if n := record.InUse(found.GetNode()).Queued; n > 0 {
		cost = append(cost, fmt.Sprintf("%s on %s: keep the host running until its mail server has delivered them.", english.Count(n, "queued message"), node))
	}
	return cost
}

func removalCost(s *v1.Status, node string) []string {
	var cost []string
	for _, n := range s.GetNodes() {
		if serves := append(slices.Clone(n.GetServices()), n.GetDraining()...); n.GetId() == node && len(serves) > 0 {
			cost = append(cost, fmt.Sprintf("Assigned to it until now: %s.", strings.Join(serves, ", ")))
		}
	}
	floors := false
	for _, name := range slices.Sorted(maps.Keys(s.GetServices())) {
		service := s.GetServices()[name]
		if service.GetReady() == 0 || !slices.Contains(service.GetNodes(), node) {
			continue
		}
		left, floor := service.GetReady()-1, service.GetFloorInForce()
		switch {
		case left == 0:
			cost = append(cost, fmt.Sprintf("%s loses its last ready node.", name))
		case left < floor:
			cost = append(cost, fmt.Sprintf("%s falls below its floor: %s ready, the floor is %d.", name, english.Count(left, "node"), floor))
		}
		floors = floors || left < floor
	}
	if floors {
		cost = append(cost, "--force is the exception to the rule that no command goes below a floor.")
	}
	return cost
}
