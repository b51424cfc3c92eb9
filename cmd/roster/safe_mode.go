package main

import (
	"context"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/durationpb"

	"roster/cmd/internal/connect"
	"roster/cmd/internal/view"
	"roster/proto/duration"
	v1 "roster/proto/roster/v1"
)

func newSafeMode(sh *shell) *cobra.Command {
	return group("safe-mode", "Show or end safe mode",
		`Roster enters safe mode if many nodes go down or become sick at the same time. The cause is
then probably the network or a shared database, and moving services could overload the other
nodes.

In safe mode, Roster starts a service only if the service is below its floor. It makes no other
moves.

If safe mode lasts longer than safe_mode_max in the topology, Roster slowly begins to make
other repairs too. The default is 15 minutes.`,
		newSafeModeStatus(sh), newSafeModeExit(sh))
}

func newSafeModeStatus(sh *shell) *cobra.Command {
	request := &v1.GetSafeModeRequest{}
	cmd := &cobra.Command{
		Use:   "status",
		Short: "Show whether Roster is in safe mode, since when and why",
		Long: `Show whether Roster is in safe mode, since when and why. Roster enters safe mode if many nodes
fail at once. It then moves almost no services, because the cause may be only the network.`,
	}
	return sh.readCommand(cmd, &request.Stale, func(ctx context.Context, link *connect.Link, _ []string) error {
		response, err := call(ctx, sh, v1.NewSafeModeServiceClient(link).GetSafeMode, request)
		return show(sh, response, err, view.SafeMode, response)
	})
}

func newSafeModeExit(sh *shell) *cobra.Command {
	var write writeFlags
	var lasts time.Duration
	cmd := &cobra.Command{
		Use:   "exit --reason TEXT [--for DURATION]",
		Short: "End safe mode and prevent it for some time",
		Long: `End safe mode, and prevent it for some time. Roster enters safe mode if many nodes fail at
once. It then moves almost no services, because the cause may be only the network.

Run this command if you know that the nodes have really failed. Roster then replaces them.`,
		Example: `  roster safe-mode exit --for 1h --reason "room 2 has no power"`,
	}
	cmd.Flags().DurationVar(&lasts, "for", time.Hour, "how long Roster does not enter safe mode again: a `duration` of at most 24h")
	write.addReasonTo(cmd)
	checkFirst(cmd, func() error { return checkReason(lasts, write.reason) })
	return write.command(sh, cmd, func(ctx context.Context, link *connect.Link, _ []string) error {
		response, err := call(ctx, sh, v1.NewSafeModeServiceClient(link).ExitSafeMode, &v1.ExitSafeModeRequest{
			RequestId: write.id(link), Duration: durationpb.New(lasts), Reason: write.reason,
		})
		return write.printResult(sh, err, response, "Roster is not in safe mode, and does not enter it for %s.", duration.Text(lasts))
	})
}
