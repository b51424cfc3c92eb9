package main

import (
	"context"

	"github.com/spf13/cobra"

	"roster/cmd/internal/connect"
	v1 "roster/proto/roster/v1"
)

func newNodeAdopt(sh *shell) *cobra.Command {
	var write nodeWrite
	cmd := &cobra.Command{
		Use:   "adopt NODE",
		Short: "Make an agent follow the cluster again after a restore",
		Long: `Make an agent follow the cluster again after a restore. If the cluster was restored from an
old snapshot, an agent can have newer assignments than the cluster. The agent then ignores
the cluster, and its services continue to run.

After this command, the agent accepts the cluster's assignments. If a service should not run
there, Roster stops it after its replacement is ready.`,
	}
	return write.command(sh, cmd, func(ctx context.Context, link *connect.Link, args []string) error {
		response, err := call(ctx, sh, v1.NewNodeServiceClient(link).AdoptNode, &v1.AdoptNodeRequest{
			RequestId: write.id(link), Id: args[0], ExpectedGeneration: write.expected.get(),
		})
		return write.printResult(sh, err, response, "%s follows the cluster again, from generation %d on.", args[0], response.GetGeneration())
	})
}
