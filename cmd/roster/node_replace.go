package main

import (
	"context"

	"github.com/spf13/cobra"

	"roster/cmd/internal/connect"
	v1 "roster/proto/roster/v1"
)

func newNodeReplace(sh *shell) *cobra.Command {
	var write nodeWrite
	var force bool
	cmd := &cobra.Command{
		Use:   "replace NODE",
		Short: "Let an agent on a new host take over a node",
		Long: `Let an agent on a new host take over a node, with its slots and settings. After this
command, write the old node id into the agent's config on the new host. Run "roster agent
join" there with a new token, and start the agent. The old agent cannot connect again. The
services on the old host continue to run.

The command fails if the old agent is up. To replace it anyway, add --force.`,
	}
	cmd.Flags().BoolVar(&force, "force", false, "replace the agent even if it is up")
	return write.command(sh, cmd, func(ctx context.Context, link *connect.Link, args []string) error {
		response, err := call(ctx, sh, v1.NewNodeServiceClient(link).ReplaceNode, &v1.ReplaceNodeRequest{
			RequestId: write.id(link), Id: args[0], ExpectedGeneration: write.expected.get(), Force: force,
		})
		return write.printResult(sh, err, response, "Now start the new agent with the node id %s. The old agent cannot connect again. Its services continue to run.", args[0])
	})
}
