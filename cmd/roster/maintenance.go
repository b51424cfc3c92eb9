package main

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"roster/cmd/internal/connect"
	"roster/cmd/internal/view"
	"roster/cmd/internal/word"
	"roster/internal/maintenance"
	"roster/proto/english"
	v1 "roster/proto/roster/v1"
)

func newMaintenance(sh *shell) *cobra.Command {
	return group("maintenance", "Work on hosts in turn, without breaking a floor or the quorum",
		`A maintenance drains one node after the other, and runs your command for it or replaces its
daemons. The cluster stores the progress, and has one maintenance at a time.`,
		newMaintenanceRun(sh), newMaintenanceStatus(sh), newMaintenanceResume(sh), newMaintenanceAbort(sh))
}

func newMaintenanceStatus(sh *shell) *cobra.Command {
	request := &v1.GetMaintenanceRequest{}
	cmd := &cobra.Command{
		Use:   "status",
		Short: "Show the progress of the maintenance",
		Long:  `Show the current maintenance, or the last one: how far each node is, and what it waits for.`,
	}
	return sh.readCommand(cmd, &request.Stale, func(ctx context.Context, link *connect.Link, _ []string) error {
		response, err := call(ctx, sh, v1.NewMaintenanceServiceClient(link).GetMaintenance, request)
		text := func(look view.Look, m *v1.Maintenance) string { return view.Maintenance(look, m, leftOn(ctx, link)) }
		return show(sh, response, explainUnsupported(err), text, response.GetMaintenance())
	})
}

func newMaintenanceAbort(sh *shell) *cobra.Command {
	var write writeFlags
	cmd := &cobra.Command{
		Use:   "abort",
		Short: "End the maintenance",
		Long: `End the maintenance. A node that was only draining serves again. A node that failed, or on
which the work has begun, stays drained until you run "roster node undrain". A command that
runs is not stopped.`,
		Example: `  roster maintenance abort --reason "the new kernel does not boot"`,
	}
	write.addReasonTo(cmd)
	write.acceptYes(cmd)
	return write.command(sh, cmd, func(ctx context.Context, link *connect.Link, _ []string) error {
		api := v1.NewMaintenanceServiceClient(link)
		response, err := call(ctx, sh, api.AbortMaintenance, &v1.AbortMaintenanceRequest{RequestId: write.id(link), Reason: write.reason})
		if err := write.printResult(sh, explainUnsupported(err), response, "The maintenance is aborted."); err != nil {
			return err
		}
		if now, err := call(ctx, sh, api.GetMaintenance, &v1.GetMaintenanceRequest{}); err == nil && !maintenance.Active(now.GetMaintenance()) {
			sh.printRest(now.GetMaintenance())
		}
		return nil
	})
}

// acceptYes lets scripts pass --yes to every maintenance command, also to one that asks nothing.
func (f *writeFlags) acceptYes(cmd *cobra.Command) {
	f.addYesTo(cmd)
	must(cmd.Flags().MarkHidden("yes"))
}

// printRest says what an aborted maintenance has left to the operator.
func (sh *shell) printRest(m *v1.Maintenance) {
	var drained []string
	for _, e := range m.GetNodes() {
		if e.GetFailure() != nil || e.GetPhase() == maintenance.Draining || maintenance.Granted(e) {
			drained = append(drained, e.GetNode())
		}
	}
	if len(drained) > 0 {
		sh.printProse("Still drained: %s. Check the host, then run `roster node undrain %s`.", english.And(drained), drained[0])
	}
	if open := maintenance.OpenGrants(m); len(open) > 0 {
		sh.printProse("The command of %s has no result for %s. An abort does not stop it.", word.Person(m.GetActor()), english.And(open))
	}
	if rest := maintenance.In(m, maintenance.Pending); len(rest) > 0 {
		sh.printLine("To work on the nodes that have not begun, run it again with --nodes %s", strings.Join(rest, ","))
	}
}
