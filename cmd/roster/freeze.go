package main

import (
	"context"
	"errors"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/durationpb"

	"roster/cmd/internal/connect"
	"roster/cmd/internal/exit"
	"roster/cmd/internal/view"
	"roster/fsm/freeze"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

func newFreeze(sh *shell) *cobra.Command {
	var write writeFlags
	var lasts time.Duration
	request := &v1.CreateFreezeRequest{}
	cmd := &cobra.Command{
		Use:   "freeze [--scope SCOPE] --for DURATION --reason TEXT",
		Short: "Stop Roster from changing services for some time",
		Long: `Stop Roster from changing services for some time. Roster then does not start, drain, stop or
move any service. It also makes no repairs: if a node fails, no other node takes over.

Agents still restart a daemon that crashes. If you work on a host and do not want that, add
--no-restart.

SCOPE is all, node:ID, pool:NAME, service:NAME, region:NAME or zone:REGION/NAME. You can
leave out REGION if only one region has a zone with this name. The freeze ends by itself,
even on nodes that cannot reach a member.`,
		Example: `  roster freeze --for 2h --reason "switch is replaced"
  roster freeze --scope zone:eu/1 --for 30m --reason "power test"
  roster freeze --scope node:mail-3 --no-restart --for 1h --reason "debugging dovecot"`,
	}
	flags := cmd.Flags()
	flags.StringVar(&request.Scope, "scope", "all", "freeze only this `scope`, such as node:mail-3")
	flags.DurationVar(&lasts, "for", 0, "how long the freeze lasts: a `duration` such as 30m")
	write.addReasonTo(cmd)
	flags.BoolVar(&request.NoRestart, "no-restart", false, "also do not restart a daemon that crashes")
	must(cmd.RegisterFlagCompletionFunc("scope", cobra.FixedCompletions(scopes, cobra.ShellCompDirectiveNoFileComp|cobra.ShellCompDirectiveNoSpace)))
	cmd.AddCommand(newFreezeList(sh))
	checkFirst(cmd, func() error { return checkReason(lasts, write.reason) })
	return write.command(sh, cmd, func(ctx context.Context, link *connect.Link, _ []string) error {
		request.RequestId, request.Duration, request.Reason = write.id(link), durationpb.New(lasts), write.reason
		response, err := call(ctx, sh, v1.NewFreezeServiceClient(link).CreateFreeze, request)
		if err != nil {
			return write.outcome(err)
		}
		f, crashed := response.GetFreeze(), "Daemons that crash are still restarted."
		if f.GetNoRestart() {
			crashed = "Daemons that crash stay down."
		}
		return sh.printResult(response, "%s.\nRoster does not start, drain, stop or move any service there. %s\nTo end the freeze, run `roster unfreeze %s`.",
			reasons.Text(freeze.Reason(f)), crashed, f.GetId())
	})
}

// checkReason checks the flags of commands that change what Roster does for a while.
func checkReason(lasts time.Duration, reason string) error {
	var faults []error
	if lasts <= 0 {
		faults = append(faults, exit.Usagef("--for must be a duration such as 30m"))
	}
	if reason == "" {
		faults = append(faults, exit.Usagef("--reason is missing\n  fix: say why, such as --reason \"power test\""))
	}
	return errors.Join(faults...)
}

// scopes are the valid prefixes of a scope.
var scopes = []string{"all", "node:", "pool:", "service:", "region:", "zone:"}

func newFreezeList(sh *shell) *cobra.Command {
	request := &v1.ListFreezesRequest{}
	cmd := &cobra.Command{
		Use:   "list",
		Short: "List the freezes, with their end and their reason",
	}
	return sh.readCommand(cmd, &request.Stale, func(ctx context.Context, link *connect.Link, _ []string) error {
		response, err := list(ctx, sh, v1.NewFreezeServiceClient(link).ListFreezes, request)
		return show(sh, response, err, view.Freezes, response.GetFreezes())
	})
}
