package main

import (
	"context"

	"github.com/spf13/cobra"

	"roster/cmd/internal/connect"
	v1 "roster/proto/roster/v1"
)

func newNodeActivate(sh *shell) *cobra.Command {
	var write nodeWrite
	var allowStop bool
	cmd := &cobra.Command{
		Use:   "activate NODE",
		Short: "Let Roster manage a node's services",
		Long: `Let Roster manage a node's services. Until now, the node's agent only reported. It takes
control of the services that already run, without a restart.

The command fails if the node runs a service that the topology does not place there, because
Roster would stop this service. To allow this, add --allow-stop.`,
	}
	cmd.Flags().BoolVar(&allowStop, "allow-stop", false, "allow Roster to stop services that the topology does not place on this node")
	return write.command(sh, cmd, func(ctx context.Context, link *connect.Link, args []string) error {
		response, err := call(ctx, sh, v1.NewNodeServiceClient(link).ActivateNode, &v1.ActivateNodeRequest{
			RequestId: write.id(link), Id: args[0], ExpectedGeneration: write.expected.get(), AllowStop: allowStop,
		})
		return write.printResult(sh, err, response, "Roster now manages %s. Its agent starts and stops services from now on. Those that run continue without a restart.", args[0])
	})
}

func newNodeDeactivate(sh *shell) *cobra.Command {
	var write nodeWrite
	cmd := &cobra.Command{
		Use:   "deactivate NODE",
		Short: "Stop managing a node's services",
		Long: `Stop managing a node's services. The services continue to run. From now on, the node's agent
only reports.`,
		Example: "  roster node deactivate mail-3",
	}
	return write.command(sh, cmd, func(ctx context.Context, link *connect.Link, args []string) error {
		response, err := call(ctx, sh, v1.NewNodeServiceClient(link).DeactivateNode, &v1.DeactivateNodeRequest{
			RequestId: write.id(link), Id: args[0], ExpectedGeneration: write.expected.get(),
		})
		return write.printResult(sh, err, response, "%s only reports now. Its services continue to run.", args[0])
	})
}
