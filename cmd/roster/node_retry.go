package main

import (
	"context"

	"github.com/spf13/cobra"

	"roster/cmd/internal/connect"
	v1 "roster/proto/roster/v1"
)

func newNodeRetry(sh *shell) *cobra.Command {
	var write nodeWrite
	cmd := &cobra.Command{
		Use:   "retry NODE [SERVICE]",
		Short: "Retry the failed services of a node now",
		Long: `Retry all failed services of a node now, or only SERVICE. Without this command, Roster and
the node's agent wait longer after each failure before they try again.`,
		Example: "  roster node retry mail-3 imap",
	}
	cmd = write.command(sh, cmd, func(ctx context.Context, link *connect.Link, args []string) error {
		request := &v1.RetryNodeRequest{RequestId: write.id(link), Id: args[0], ExpectedGeneration: write.expected.get()}
		what := "What failed on " + args[0]
		if len(args) > 1 {
			request.Service = args[1]
			what = args[1] + " on " + args[0]
		}
		response, err := call(ctx, sh, v1.NewNodeServiceClient(link).RetryNode, request)
		return write.printResult(sh, err, response, "%s is tried again now.", what)
	})
	cmd.Args = arguments(1, 2)
	return cmd
}
