package main

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"roster/cmd/internal/connect"
	"roster/cmd/internal/exit"
	"roster/cmd/internal/output"
	"roster/fsm/record"
	"roster/proto/english"
	v1 "roster/proto/roster/v1"
)

func newNodeRemove(sh *shell) *cobra.Command {
	var write nodeWrite
	var force bool
	cmd := &cobra.Command{
		Use:   "remove NODE",
		Short: "Remove a node from the cluster",
		Long: `Remove a node from the cluster. It must be down and have no assignments, unless you add
--force. Its last report must also show an empty queue, because no other node can deliver
that mail. Services that still run on its host continue to run. A member on that host stays
in the cluster, and the command names it.

With --force, services can fall below their floors, because the node no longer counts. The
command shows these effects.

The node's agent cannot connect again. To add the host again, move the agent's data folder
away, and run "roster agent join" with a new token.`,
	}
	cmd.Flags().BoolVar(&force, "force", false, "remove the node even if it is up, or has assignments or queued mail")
	write.addYesTo(cmd)
	return write.command(sh, cmd, func(ctx context.Context, link *connect.Link, args []string) error {
		var cost []string
		if force {
			cost = sh.costOfRemoval(ctx, link, args[0])
		}
		cost = append(cost, sh.membersLeftOnHost(ctx, link, args[0])...)
		if !write.yes {
			if _, err := call(ctx, sh, v1.NewNodeServiceClient(link).GetNode, &v1.GetNodeRequest{Id: args[0]}); err != nil {
				return err
			}
			for _, sentence := range cost {
				sh.printLine("%s", sentence)
			}
		}
		if err := write.confirm(ctx, sh, fmt.Sprintf("Remove node %s permanently?", args[0]), "fix: add --yes to remove it without a question"); err != nil {
			return err
		}
		response, err := call(ctx, sh, v1.NewNodeServiceClient(link).RemoveNode, &v1.RemoveNodeRequest{
			RequestId: write.id(link), Id: args[0], ExpectedGeneration: write.expected.get(), Force: force,
		})
		if err != nil {
			return write.outcome(err)
		}
		if sh.format != output.Table {
			for _, sentence := range cost {
				sh.printLine("%s", sentence)
			}
			cost = nil
		}
		return sh.printResult(response, "%s", strings.Join(append([]string{args[0] + " is removed. Its services continue to run."}, cost...), "\n"))
	})
}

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
	const advice = "%s on %s: keep the host running until its mail server has delivered them."
	if left := record.InUse(found.GetNode()); left.Uncounted {
		cost = append(cost, fmt.Sprintf(advice, "An unknown number of messages is queued", node))
	} else if left.Queued > 0 {
		cost = append(cost, fmt.Sprintf(advice, english.Count(left.Queued, "queued message"), node))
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
