package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"roster/cmd/internal/connect"
	"roster/cmd/internal/exit"
	"roster/cmd/internal/follow"
	"roster/cmd/internal/maintain"
	"roster/cmd/internal/terminal"
	"roster/cmd/internal/view"
	"roster/internal/explain"
	"roster/internal/maintenance"
	"roster/internal/slice"
	"roster/proto/english"
	"roster/proto/pause"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

const takeOverUsage = "also work on nodes on which another user's command may still run; first make sure that it has ended"

const undoUsage = "with --no-drain: if a node fails, sh runs this `command` on this machine, with the node's id for {node}"

var queueChoices = map[string]v1.MaintenanceQueue{"wait": maintenance.WaitForQueue, "keep": maintenance.KeepQueue, "move": maintenance.MoveQueue}

func newMaintenanceRun(sh *shell) *cobra.Command {
	var write writeFlags
	var nodes []string
	var queue, undo string
	var most, noRebootCode uint32
	var bake, deadline, back time.Duration
	var reboot, takeOver, allowStop, noDrain bool
	cmd := &cobra.Command{
		Use:   "run [-- COMMAND...]",
		Short: "Run a command for each node in turn, with or without a drain",
		Long: `Work on one node after the other, for example to patch and reboot all hosts. Roster first shows
its plan, and asks you to confirm it. Then it does these steps for each node:

1. It drains the node, if "roster node ok-to-stop --drain" says yes.
2. It runs COMMAND on this machine, without a shell. It replaces {node} with the node's id.
3. It waits until the node is back. With --reboot, the host must have booted again, and
   cannot be this machine.
4. It undrains the node, and waits until the node has been ready for the time of --bake.

Without COMMAND, the agent restarts the node's mail daemons instead, so that they use a new
program or config.

With --no-drain, Roster rolls out a change, such as a new config, while the nodes serve. It runs
COMMAND for one node that may stop, waits until that node is proven, and goes on to the next.
The node keeps its sessions, its mail and its users. If it fails, Roster runs the command in
--undo for it, and stops.

--queue says what happens to the mail in a node's queue:

    wait  wait until the queue is empty; if deferred mail remains, the maintenance stops
    keep  leave the mail on the disk; the node delivers it after the work
    move  hand the mail to other nodes; use this if the work erases the disk

You need --allow-stop if a node has mailboxes that no other node serves, for example on
its own disk. Their users cannot read mail during the work on that node. You also need the flag
if clients would go to sick nodes, or find no node in DNS. The plan lists these outages, and
Roster causes only one at a time. Even with the flag, no service falls below its floor.

The first failure stops the maintenance, and a drained node stays drained. The exit code is
then 5. After a failure or Ctrl-C, continue with "roster maintenance resume". For more, see
docs/operate/maintenance.md.`,
		Example: `  roster maintenance run --queue keep --reboot -- ssh {node} \
    'apt-get update && apt-get -y --with-new-pkgs upgrade && systemctl reboot'
  roster maintenance run --queue keep --nodes pool:mailbox --bake 5m
  roster maintenance run --no-drain --undo './push-config {node} old' -- ./push-config {node} new`,
		Args: commandAfterDash,
	}
	cmd.Flags().StringSliceVar(&nodes, "nodes", nil, "work only on the nodes of this `selector`: ids, ranges such as mail-[1-5], pool:NAME, service:NAME, region:NAME or zone:REGION/NAME, separated by commas (default all)")
	cmd.Flags().Uint32Var(&most, "max", 1, "the largest `number` of nodes to work on at once")
	cmd.Flags().DurationVar(&bake, "bake", maintenance.DefaultBake, "after the work, a node must be ready for this `duration` before it counts as finished; with --no-drain, the default is 10s")
	cmd.Flags().BoolVar(&noDrain, "no-drain", false, "run COMMAND while the node serves, and go on when the node is proven")
	cmd.Flags().StringVar(&undo, "undo", "", undoUsage)
	for _, onlyWithDrains := range []string{"reboot", "deadline", "queue", "max"} {
		exclude(cmd, "no-drain", onlyWithDrains)
	}
	cmd.Flags().BoolVar(&reboot, "reboot", false, "COMMAND reboots the host: wait for the boot, and accept the exit code 255 of a broken ssh connection")
	cmd.Flags().Uint32Var(&noRebootCode, "no-reboot-code", 0, "with --reboot: if COMMAND exits with this `code`, it has succeeded and the host needs no reboot")
	cmd.Flags().DurationVar(&deadline, "deadline", 0, "end a node's sessions after this `duration`; if the drain still waits for mail 10s later, the maintenance stops (default: drain_timeout in the topology)")
	cmd.Flags().DurationVar(&back, "return-timeout", maintenance.DefaultReturn, "stop the maintenance if a node is not back within this `duration` after COMMAND")
	cmd.Flags().BoolVar(&takeOver, "take-over", false, takeOverUsage)
	cmd.Flags().BoolVar(&allowStop, "allow-stop", false, "also work on a node if some users then cannot reach their mailboxes, or clients go to sick nodes")
	cmd.Flags().StringVar(&queue, "queue", "wait", "the `action` for queued mail: wait, keep or move")
	must(cmd.RegisterFlagCompletionFunc("queue", cobra.FixedCompletions([]string{"wait", "keep", "move"}, cobra.ShellCompDirectiveNoFileComp)))
	write.addReasonTo(cmd)
	write.addYesTo(cmd)
	checkFirst(cmd, func() error {
		if _, known := queueChoices[queue]; !known {
			return exit.Usagef("--queue is %q; fix: use wait, keep or move", queue)
		}
		switch {
		case most == 0:
			return exit.Usagef("--max must be at least 1")
		case bake < 0, back < time.Second, deadline < time.Second && cmd.Flags().Changed("deadline"):
			return exit.Usagef("--bake, --deadline and --return-timeout must be durations such as 5m")
		case cmd.Flags().Changed("nodes") && (len(nodes) == 0 || slices.Contains(nodes, "")):
			return exit.Usagef("--nodes has an empty name; fix: name nodes, or leave the flag out for all nodes")
		case reboot && cmd.Flags().NArg() == 0:
			return exit.Usagef("--reboot needs a command, since agents do not reboot hosts; fix: add -- ssh {node} systemctl reboot")
		case noDrain && cmd.Flags().NArg() == 0:
			return exit.Usagef("--no-drain needs a command; fix: add one, such as -- ssh {node} postfix reload")
		case cmd.Flags().Changed("undo") && !noDrain:
			return exit.Usagef("--undo needs --no-drain; fix: add it, or leave --undo out")
		}
		return cmp.Or(checkNoRebootCode(cmd, noRebootCode, reboot), checkUndo(cmd, undo), maintain.Check(cmd.Flags().Args()))
	})
	return write.command(sh, cmd, func(ctx context.Context, link *connect.Link, command []string) error {
		settings := &v1.MaintenanceSettings{Work: workOf(command, reboot), MaxNodes: most, BakeDuration: durationpb.New(bake), ReturnTimeout: durationpb.New(back)}
		settings.NoRebootCode, settings.AllowStop, settings.Queue = noRebootCode, allowStop, queueChoices[queue]
		settings.NoDrain, settings.Undo = noDrain, undo != ""
		if noDrain && !cmd.Flags().Changed("bake") {
			settings.BakeDuration = durationpb.New(maintenance.DefaultBakeWithoutDrain)
		}
		if deadline > 0 {
			settings.DrainTimeout = durationpb.New(deadline)
		}
		api := v1.NewMaintenanceServiceClient(link)
		plan, unplanned := sh.planMaintenance(ctx, api, &v1.PlanMaintenanceRequest{Nodes: nodes, Settings: settings})
		if errors.Is(unplanned, errWouldDrain) { // also a repeated request must not start it
			return unplanned
		}
		if reboot && unplanned == nil {
			if err := sh.refuseOwnReboot(ctx, link, plan.GetNodes()); err != nil {
				return err
			}
		}
		if write.requestID == "" { // a repeated request would find its own maintenance in the way
			if unplanned != nil {
				return unplanned
			}
			if err := sh.confirmMaintenance(ctx, link, &write, plan, command); err != nil {
				return err
			}
			nodes = plan.GetNodes()
		}
		started, err := callLong(ctx, sh, api.StartMaintenance, &v1.StartMaintenanceRequest{
			RequestId: write.id(link), Nodes: nodes, Settings: settings, Reason: write.reason, TakeOver: takeOver, Program: maintain.Program(command),
		})
		if err != nil {
			return write.outcome(err)
		}
		return sh.followMaintenance(ctx, link, maintain.Run{Number: started.GetRun(), Command: command, Undo: undo}, most)
	})
}

func checkNoRebootCode(cmd *cobra.Command, code uint32, reboot bool) error {
	if cmd.Flags().Changed("no-reboot-code") && (!reboot || code < 1 || code > 254) {
		return exit.Usagef("--no-reboot-code needs --reboot, and an exit code from 1 to 254")
	}
	return nil
}

func checkUndo(cmd *cobra.Command, undo string) error {
	if !cmd.Flags().Changed("undo") {
		return nil
	}
	return exit.Usage(maintain.CheckUndo(undo))
}

var errWouldDrain = errors.New("the members do not know --no-drain, and nothing was changed; fix: upgrade them")

// planMaintenance returns the plan, or an error if the member has ignored a setting that it does not know.
func (sh *shell) planMaintenance(ctx context.Context, api v1.MaintenanceServiceClient, request *v1.PlanMaintenanceRequest) (*v1.PlanMaintenanceResponse, error) {
	plan, err := callLong(ctx, sh, api.PlanMaintenance, request)
	if err == nil && plan.GetSettings().GetNoRebootCode() != request.GetSettings().GetNoRebootCode() {
		return nil, errors.New("the members do not know --no-reboot-code, and nothing was changed; fix: upgrade them")
	}
	if err == nil && plan.GetSettings().GetQueue() != request.GetSettings().GetQueue() {
		return nil, errors.New("the members do not know --queue, and nothing was changed; fix: upgrade them, or leave it out")
	}
	if err == nil && plan.GetSettings().GetNoDrain() != request.GetSettings().GetNoDrain() {
		return nil, errWouldDrain
	}
	return plan, err
}

// commandAfterDash refuses arguments before `--`, so that no flag of the command is taken for one of Roster.
func commandAfterDash(cmd *cobra.Command, args []string) error {
	if len(args) > 0 && cmd.ArgsLenAtDash() != 0 {
		return fmt.Errorf("%q is not a flag; fix: write -- before the command, and choose nodes with --nodes\n  usage: %s", args[0], cmd.UseLine())
	}
	return nil
}

func workOf(command []string, reboot bool) v1.MaintenanceWork {
	switch {
	case reboot:
		return maintenance.Reboot
	case len(command) > 0:
		return maintenance.Command
	}
	return maintenance.Restart
}

func (sh *shell) confirmMaintenance(ctx context.Context, link *connect.Link, write *writeFlags, plan *v1.PlanMaintenanceResponse, command []string) error {
	status, err := sh.status(ctx, link, false)
	if err != nil {
		return err
	}
	if against := plan.GetObstacles(); len(against) > 0 {
		fmt.Fprint(sh.err, view.Faults(lookOf(sh.err), status))
		text := "the maintenance cannot start, and nothing was changed:\n  " + strings.Join(reasons.Texts(reasons.Folded(against)), "\n  ")
		if against[0].GetCode() == reasons.NodeNotTaken {
			text += "\n  fix: remove the causes, or leave these nodes out with --nodes"
		}
		if slices.ContainsFunc(against, onlyOutage) {
			text += "; to accept an outage for their users, add --allow-stop"
		}
		return exit.Because(codes.FailedPrecondition, reasons.With(&v1.Reason{Code: reasons.MaintenanceBlocked}, plan.GetObstacles()...), errors.New(text))
	}
	if err := sh.printPreview(func(look view.Look) string { return view.MaintenancePlan(look, plan) + view.Faults(look, status) }); err != nil {
		return err
	}
	if len(command) > 0 && !strings.Contains(strings.Join(command, " "), maintain.Placeholder) {
		sh.printLine("The command has no %s, so it is the same for every node.", maintain.Placeholder)
	}
	question := "Start the maintenance of " + english.Count(len(plan.GetNodes()), "node")
	if explain.AnyIs(plan.GetNotices(), reasons.NoTestAccount) {
		question += ", and test it with real clients"
	}
	return write.confirm(ctx, sh, question+"?", "fix: add --yes to start without a question")
}

// onlyOutage reports whether --allow-stop accepts all that is against a node.
func onlyOutage(obstacle *v1.Reason) bool {
	outages := slice.Filter(obstacle.GetDetails(), maintenance.IsOutage)
	return len(outages) > 0 && len(outages) == len(obstacle.GetDetails())
}

func newMaintenanceResume(sh *shell) *cobra.Command {
	var write writeFlags
	var reboot, takeOver bool
	var undo string
	cmd := &cobra.Command{
		Use:   "resume [-- COMMAND...]",
		Short: "Continue a maintenance that stopped or lost its terminal",
		Long: `Continue a maintenance after a failure, or after "roster maintenance run" was interrupted. Give
the same COMMAND and --undo again, because the cluster does not store them. All other settings
stay as they were.

- Nodes that are finished are skipped.
- If COMMAND failed, was interrupted or was undone for a node, it runs again for that node.
- If the undo command was interrupted, it runs again, and the maintenance then stops.
- If COMMAND succeeded and the node only came back too late, COMMAND does not run again.

If another user started the maintenance, that user's COMMAND may still run. Make sure that it
has ended, and then add --take-over.`,
		Example: `  roster maintenance resume -- ssh {node} \
    'apt-get update && apt-get -y --with-new-pkgs upgrade && systemctl reboot'`,
		Args: commandAfterDash,
	}
	cmd.Flags().BoolVar(&reboot, "reboot", false, "changes no setting; the command fails if the maintenance was started without --reboot")
	cmd.Flags().BoolVar(&takeOver, "take-over", false, takeOverUsage)
	cmd.Flags().StringVar(&undo, "undo", "", undoUsage)
	write.acceptYes(cmd)
	checkFirst(cmd, func() error { return cmp.Or(checkUndo(cmd, undo), maintain.Check(cmd.Flags().Args())) })
	return write.command(sh, cmd, func(ctx context.Context, link *connect.Link, command []string) error {
		api := v1.NewMaintenanceServiceClient(link)
		m, err := sh.awaitCallerGone(ctx, api)
		switch work := m.GetSettings().GetWork(); {
		case err != nil:
			return err
		case !maintenance.Active(m):
			why := reasons.New(reasons.NoMaintenance)
			return exit.Because(codes.FailedPrecondition, why, errors.New(reasons.Text(why)))
		case work != maintenance.Restart && len(command) == 0:
			return exit.Usagef("this maintenance runs a command, which the cluster does not store; fix: give it again after --")
		case work == maintenance.Restart && len(command) > 0, reboot && work != maintenance.Reboot:
			return exit.Usagef("this maintenance was started without a command or without --reboot; fix: resume it the same way, or abort it and start another")
		case m.GetSettings().GetUndo() && undo == "":
			return exit.Usagef("this maintenance has an undo command, which the cluster does not store; fix: give it again with --undo")
		case !m.GetSettings().GetUndo() && undo != "":
			return exit.Usagef("this maintenance was started without --undo; fix: leave it out, or abort the maintenance and start another")
		}
		if m.GetSettings().GetWork() == maintenance.Reboot {
			if err := sh.refuseOwnReboot(ctx, link, maintenance.In(m, maintenance.Pending, maintenance.Draining, maintenance.Working)); err != nil {
				return err
			}
		}
		resumed, err := call(ctx, sh, api.ResumeMaintenance, &v1.ResumeMaintenanceRequest{
			RequestId: write.id(link), Id: m.GetId(), TakeOver: takeOver, Program: maintain.Program(command),
		})
		if err != nil {
			return write.outcome(err)
		}
		return sh.followMaintenance(ctx, link, maintain.Run{Number: resumed.GetRun(), Command: command, Undo: undo}, m.GetSettings().GetMaxNodes())
	})
}

// awaitCallerGone reads the maintenance. A caller that was killed counts as connected for some
// seconds, so it waits until the caller is gone, or has asked again.
func (sh *shell) awaitCallerGone(ctx context.Context, api v1.MaintenanceServiceClient) (*v1.Maintenance, error) {
	var first *v1.Maintenance
	for {
		response, err := call(ctx, sh, api.GetMaintenance, &v1.GetMaintenanceRequest{})
		m := response.GetMaintenance()
		if err != nil || !m.GetConnected() || first != nil && !proto.Equal(first.GetAskTime(), m.GetAskTime()) {
			return m, err
		}
		if first == nil {
			first = m
			sh.printLine("Waiting up to %s to be sure that the last run has ended.", maintenance.ConnectedFor)
		}
		if !pause.For(ctx, follow.Interval) {
			return nil, ctx.Err()
		}
	}
}

// leftOn returns a function that says what still runs on a draining node, if a member answers quickly.
func leftOn(ctx context.Context, link *connect.Link) func(id string) string {
	return func(id string) string {
		ctx, cancel := context.WithTimeout(ctx, time.Second) // the run must ask again in time
		defer cancel()
		response, err := v1.NewNodeServiceClient(link).GetNode(ctx, &v1.GetNodeRequest{Id: id, Stale: true})
		if err != nil {
			return ""
		}
		status, _ := v1.NewClusterServiceClient(link).GetStatus(ctx, &v1.GetStatusRequest{Stale: true}) // without it, a wait has no cause
		return strings.Join(view.Left(response.GetNode(), status.GetStatus()), "; ")
	}
}

// followMaintenance does the work of a run, and prints a line for each change. run has its number and its commands.
func (sh *shell) followMaintenance(ctx context.Context, link *connect.Link, run maintain.Run, most uint32) error {
	out, progress := sh.messageStream(), maintain.Progress{Left: leftOn(ctx, link)}
	run.API, run.RequestID, run.Limit = v1.NewMaintenanceServiceClient(link), link.RequestID, sh.connect.Call
	run.Out, run.Err = out, sh.err
	run.Show = func(m *v1.Maintenance, err error) {
		for _, line := range progress.Lines(m, exit.Sentence(err), time.Now()) {
			say(out, "%s  %s", time.Now().UTC().Format(time.TimeOnly), line)
		}
	}
	if most == 1 && terminal.Is(sh.in) {
		run.In = sh.in
	}
	sh.releaseNotes()
	m, err := run.Follow(ctx)
	if err != nil {
		return err
	}
	if err := sh.printData(&v1.GetMaintenanceResponse{Maintenance: m}); err != nil {
		return err
	}
	switch m.GetState() {
	case v1.MaintenanceState_MAINTENANCE_STATE_DONE:
		sh.printLine("The maintenance of %s is done.", english.Count(len(m.GetNodes()), "node"))
		if maintenance.InPlace(m) {
			sh.printUnproven(ctx, link, m)
		}
		return nil
	case maintenance.Stopped:
		return exit.BlockedBy(maintenance.Summary(m), errors.New(reasons.Text(maintenance.Summary(m))))
	}
	sh.printRest(m)
	return exit.Replaced(errors.New("the maintenance was aborted"), nil)
}
