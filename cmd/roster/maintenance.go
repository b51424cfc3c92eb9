package main

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"roster/cmd/internal/connect"
	"roster/cmd/internal/view"
	"roster/cmd/internal/word"
	"roster/internal/health"
	"roster/internal/maintenance"
	"roster/proto/english"
	v1 "roster/proto/roster/v1"
)

func newMaintenance(sh *shell) *cobra.Command {
	return group("maintenance", "Work on hosts in turn, without breaking a floor or the quorum",
		`A maintenance works on one node after the other, for example to patch and reboot all hosts. It
drains a node, and then runs your command or restarts the node's mail daemons. It can also roll
out a config without drains.

The cluster stores the progress. Only one maintenance can run at a time.`,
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
		text := func(look view.Look, m *v1.Maintenance) string {
			return view.Maintenance(look, withDownNodes(ctx, link, m), leftOn(ctx, link))
		}
		return show(sh, response, err, text, response.GetMaintenance())
	})
}

// withDownNodes adds which pending nodes are down. If status does not answer, the table only lacks that detail.
func withDownNodes(ctx context.Context, link *connect.Link, m *v1.Maintenance) *v1.Maintenance {
	if len(maintenance.In(m, maintenance.Pending)) == 0 {
		return m
	}
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	response, _ := v1.NewClusterServiceClient(link).GetStatus(ctx, &v1.GetStatusRequest{Stale: true})
	return view.WithDownNodes(m, response.GetStatus())
}

func newMaintenanceAbort(sh *shell) *cobra.Command {
	var write writeFlags
	cmd := &cobra.Command{
		Use:   "abort",
		Short: "End the maintenance",
		Long: `End the maintenance before it is finished. What happens to a drained node depends on how far
the maintenance was:

- If the work on the node has not begun, the node serves again.
- If the work has begun or has failed, the node stays drained until you run
  "roster node undrain".

A maintenance with --no-drain leaves no node drained, and an abort runs no undo command.

If the command that you gave to "roster maintenance run" still runs for a node, Roster does not
stop it.`,
		Example: `  roster maintenance abort --reason "the new kernel does not boot"`,
	}
	write.addReasonTo(cmd)
	write.acceptYes(cmd)
	return write.command(sh, cmd, func(ctx context.Context, link *connect.Link, _ []string) error {
		api := v1.NewMaintenanceServiceClient(link)
		response, err := call(ctx, sh, api.AbortMaintenance, &v1.AbortMaintenanceRequest{RequestId: write.id(link), Reason: write.reason})
		if err := write.printResult(sh, err, response, "The maintenance is aborted."); err != nil {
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
		isLeft := e.GetFailure() != nil || e.GetPhase() == maintenance.Draining || maintenance.Granted(e)
		if isLeft && !maintenance.InPlace(m) {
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

// printUnproven names the services that no client has used since the work. If no member answers, it prints nothing.
func (sh *shell) printUnproven(ctx context.Context, link *connect.Link, m *v1.Maintenance) {
	response, _ := list(ctx, sh, v1.NewNodeServiceClient(link).ListNodes, &v1.ListNodesRequest{})
	done, nodes := maintenance.In(m, maintenance.Done), map[string][]string{}
	for _, n := range response.GetNodes() {
		for _, u := range n.GetUnproven() {
			if slices.Contains(done, n.GetId()) && health.ChangedWhileServing(n, u.GetService()) {
				nodes[u.GetService()] = append(nodes[u.GetService()], n.GetId())
			}
		}
	}
	for _, service := range slices.Sorted(maps.Keys(nodes)) {
		sh.printProse("No client has used %s on %s yet, so only its checks have passed.", service, english.Count(len(nodes[service]), "node"))
	}
}
