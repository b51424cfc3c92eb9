package main

import (
	"context"

	"github.com/spf13/cobra"

	"roster/cmd/internal/connect"
	"roster/cmd/internal/exit"
	"roster/cmd/internal/view"
	v1 "roster/proto/roster/v1"
)

func newDoctor(sh *shell) *cobra.Command {
	var accept, withdraw []string
	var reason string
	request := &v1.GetChecklistRequest{}
	cmd := &cobra.Command{
		Use:   "doctor [--accept ITEMS --reason TEXT | --withdraw ITEMS]",
		Short: "Check whether the cluster is ready for production",
		Long: `Run the checklist for production. The command shows each open item, and the command that closes
it. An item is also open if Roster does not know. The exit code is 0 if no item is open, and
otherwise 2.

Roster cannot test four items. Check them yourself, and then accept them. You can also accept
another open item, but never an unsafe state. The cluster stores your reason, your name and the
time. An accepted item opens again if it gets another kind of cause.`,
		Example: `  roster doctor
  roster doctor --accept on-call,mail-backup --reason "checked with the mail team"
  roster doctor --withdraw on-call`,
	}
	cmd.Flags().StringSliceVar(&accept, "accept", nil, "accept these open `items`, separated by commas")
	cmd.Flags().StringVar(&reason, "reason", "", "`text` that says why you accept them")
	cmd.Flags().StringSliceVar(&withdraw, "withdraw", nil, "no longer accept these `items`")
	exclude(cmd, "accept", "withdraw", "stale")
	checkFirst(cmd, func() error {
		if cmd.Flags().Changed("accept") != (reason != "") {
			return exit.Usagef("--accept and --reason belong together\n  fix: roster doctor --accept ITEM --reason TEXT")
		}
		return nil
	})
	return sh.readCommand(cmd, &request.Stale, func(ctx context.Context, link *connect.Link, _ []string) (err error) {
		doctor := v1.NewDoctorServiceClient(link)
		switch {
		case cmd.Flags().Changed("accept"):
			_, err = callLong(ctx, sh, doctor.AcceptItems, &v1.AcceptItemsRequest{RequestId: link.RequestID(), Items: accept, Reason: reason})
		case cmd.Flags().Changed("withdraw"):
			_, err = call(ctx, sh, doctor.WithdrawItems, &v1.WithdrawItemsRequest{RequestId: link.RequestID(), Items: withdraw})
		}
		if err != nil {
			return err
		}
		list, err := callLong(ctx, sh, doctor.GetChecklist, request)
		if err != nil {
			return err
		}
		// A command must stay in one line, so the view wraps only its sentences.
		err = sh.printPlain(list, func(look view.Look) string { return sh.clusterLine(look) + view.Checklist(look, list) })
		return exitIfChanged(err, list.GetOpenItems() > 0)
	})
}
