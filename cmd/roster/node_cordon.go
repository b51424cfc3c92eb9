package main

import (
	"context"

	"github.com/spf13/cobra"

	"roster/cmd/internal/connect"
	v1 "roster/proto/roster/v1"
)

func newNodeCordon(sh *shell) *cobra.Command {
	var write nodeWrite
	cmd := &cobra.Command{
		Use:     "cordon NODE",
		Short:   "Stop placing new services on a node",
		Long:    "Stop placing new services on a node. The node keeps its slots and its services.",
		Example: `  roster node cordon mail-3 --reason "disk is slow"`,
	}
	write.addReasonTo(cmd)
	return write.command(sh, cmd, func(ctx context.Context, link *connect.Link, args []string) error {
		response, err := call(ctx, sh, v1.NewNodeServiceClient(link).CordonNode, &v1.CordonNodeRequest{
			RequestId: write.id(link), Id: args[0], ExpectedGeneration: write.expected.get(), Reason: write.reason,
		})
		return write.printResult(sh, err, response, "%s is cordoned. It keeps its services and gets no new ones.", args[0])
	})
}

func newNodeUncordon(sh *shell) *cobra.Command {
	var write nodeWrite
	cmd := &cobra.Command{
		Use:   "uncordon NODE",
		Short: "Allow new services on a cordoned node again",
	}
	return write.command(sh, cmd, func(ctx context.Context, link *connect.Link, args []string) error {
		response, err := call(ctx, sh, v1.NewNodeServiceClient(link).UncordonNode, &v1.UncordonNodeRequest{
			RequestId: write.id(link), Id: args[0], ExpectedGeneration: write.expected.get(),
		})
		return write.printResult(sh, err, response, "%s is no longer cordoned.", args[0])
	})
}
