package main

import (
	"context"

	"github.com/spf13/cobra"

	"roster/cmd/internal/connect"
	"roster/cmd/internal/view"
	v1 "roster/proto/roster/v1"
)

func newVerifyList(sh *shell) *cobra.Command {
	request := &v1.ListVerifiersRequest{}
	cmd := &cobra.Command{
		Use:   "list",
		Short: "Show the last results of each `roster verify --watch`",
	}
	return sh.readCommand(cmd, &request.Stale, func(ctx context.Context, link *connect.Link, _ []string) error {
		response, err := list(ctx, sh, v1.NewVerifyServiceClient(link).ListVerifiers, request)
		return show(sh, response, err, view.Verifiers, response.GetVerifiers())
	})
}

func newVerifyForget(sh *shell) *cobra.Command {
	var write writeFlags
	cmd := &cobra.Command{
		Use:   "forget NAME",
		Short: "Stop expecting reports from a verifier, so that no work waits for it",
		Long: `Stop expecting reports from a verifier, which is a running "roster verify --watch". Use this
command after you have stopped a verifier permanently. Otherwise, maintenances and changes of
the topology can wait for its next test. Its host also loses its exemption from bans.

"roster verify list" shows the names.`,
		Example: "  roster verify forget office",
		Args:    arguments(1, 1),
	}
	return write.command(sh, cmd, func(ctx context.Context, link *connect.Link, args []string) error {
		request := &v1.ForgetVerifierRequest{RequestId: write.id(link), Name: args[0]}
		response, err := call(ctx, sh, v1.NewVerifyServiceClient(link).ForgetVerifier, request)
		return write.printResult(sh, err, response, "Nothing waits for %s, unless it reports again.", args[0])
	})
}
