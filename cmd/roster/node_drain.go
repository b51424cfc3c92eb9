package main

import (
	"cmp"
	"context"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/durationpb"

	"roster/cmd/internal/connect"
	"roster/cmd/internal/exit"
	"roster/cmd/internal/follow"
	"roster/cmd/internal/view"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// drainTimeout is the default timeout of --wait. It is longer than the longest
// usual drain, which is that of smtp-outbound.
const drainTimeout = time.Hour

func newNodeDrain(sh *shell) *cobra.Command {
	var write nodeWrite
	var deadline time.Duration
	var allowStop bool
	cmd := &cobra.Command{
		Use:   "drain NODE",
		Short: "Move all services away from a node",
		Long: `Move all services away from a node, for example before you work on its host. Roster does these
steps:

1. It starts the services on other nodes, if there are nodes that can take them.
2. It sends no new clients to this node, and lets its sessions and its mail queue finish.
   It ends the remaining sessions after --deadline, or after drain_timeout in the topology.
3. It stops the services on this node.

If a service would fall below its floor, the drain waits, even with --deadline or --allow-stop.
The node stays drained until you run "roster node undrain". That command also cancels an
unfinished drain.

In three cases, the drain needs --allow-stop:

- The node has mailboxes that no other node serves, for example on its own disk. With the flag,
  their users cannot read mail until you undrain the node. Without it, the command fails.
- Clients would go to sick nodes, or find no node in DNS. With the flag, these clients may get
  errors. Without it, the drain waits.
- A member runs on this host, and the quorum needs it because another member does not answer.
  With the flag, you accept that Roster repairs nothing while the host is off. Without it, the
  command fails.

With --wait, the command shows what is left on the node until the node is empty. It exits with
3 if the time limit passes. It exits with 5 if you must do something first, for example because
the node is down. If you press Ctrl-C, the drain continues.`,
		Example: `  roster node drain node-3 --deadline 30m --reason "new disk" --wait && ssh node-3 poweroff`,
	}
	cmd.Flags().DurationVar(&deadline, "deadline", 0, "end the sessions after this `duration` at the latest, such as 30m, even if the topology gives them more time")
	write.addReasonTo(cmd)
	cmd.Flags().BoolVarP(&write.wait, "wait", "w", false, "wait until the node is empty, at most --timeout (default: --deadline plus 5m, or 1h without --deadline)")
	cmd.Flags().BoolVar(&allowStop, "allow-stop", false, "drain even if some users then cannot reach their mailboxes, clients go to sick nodes, or the quorum needs this host")
	checkFirst(cmd, func() error {
		if deadline < 0 || deadline == 0 && cmd.Flags().Changed("deadline") {
			return exit.Usagef("--deadline must be a duration such as 30m")
		}
		return nil
	})
	return write.command(sh, cmd, func(ctx context.Context, link *connect.Link, args []string) error {
		request := &v1.DrainNodeRequest{
			RequestId: write.id(link), Id: args[0], ExpectedGeneration: write.expected.get(), Reason: write.reason, AllowStop: allowStop,
		}
		bound := drainTimeout
		if deadline > 0 {
			request.Timeout, bound = durationpb.New(deadline), deadline+5*time.Minute // sessions end at the deadline, and then the services stop
		}
		response, err := call(ctx, sh, v1.NewNodeServiceClient(link).DrainNode, request)
		if err != nil {
			return write.outcome(err)
		}
		// The answer does not say whether other nodes take over, and the drain may have to wait. So this promises neither.
		if err := sh.printResult(response, "%s drains. To let it serve again, run `roster node undrain %[1]s`.", args[0]); err != nil {
			return err
		}
		if notices := response.GetNotices(); len(notices) > 0 {
			sh.printProse("Before you stop the host: %s.", strings.Join(reasons.Texts(notices), "; "))
		}
		for _, text := range reasons.Texts(response.GetWarnings()) {
			sh.printProse("Warning: %s.", text)
		}
		if !write.wait {
			return nil
		}
		if err := sh.followDrain(ctx, link, args[0], bound); err != nil || allowStop || len(response.GetNotices()) == 0 {
			return err
		}
		return sh.checkQuorumAfterDrain(ctx, link, args[0])
	})
}

// followDrain shows the progress of a drain until the node is empty.
func (sh *shell) followDrain(ctx context.Context, link *connect.Link, id string, bound time.Duration) error {
	read := func(ctx context.Context) (*v1.Node, *v1.Status, error) {
		response, err := call(ctx, sh, v1.NewNodeServiceClient(link).GetNode, &v1.GetNodeRequest{Id: id})
		if err != nil {
			return nil, nil, err
		}
		s, err := sh.status(ctx, link, false)
		return response.GetNode(), s, err
	}
	host, err := waitOnScreen(ctx, sh, bound, id+": ", func(ctx context.Context, progress follow.Progress) (*v1.Node, error) {
		return follow.Drained(ctx, id, read, progress)
	})
	if err != nil {
		return err
	}
	sh.printLine("%s is drained: Roster has nothing on it any more.", id)
	for _, n := range node.Notices(host) {
		if n.GetHappenTime().AsTime().After(host.GetSettings().GetDrain().GetCreateTime().AsTime()) {
			sh.printProse("Warning: %s", n.GetText())
		}
	}
	for _, r := range host.GetReports() {
		if view.Runs(r) {
			sh.printProse("%s still answers there: %s", r.GetService(), cmp.Or(r.GetDetail(), "it is no longer assigned, and its agent leaves it alone; `roster node get` shows it"))
		}
	}
	return nil
}

func newNodeUndrain(sh *shell) *cobra.Command {
	var write nodeWrite
	cmd := &cobra.Command{
		Use:   "undrain NODE",
		Short: "Allow services on a drained node again, or cancel a drain",
		Long: `Allow services on a drained node again, or cancel a drain.

If the drain is not finished, the node keeps the services that it still has. If other nodes
have already started these services in its place, Roster later stops them on those nodes.`,
	}
	return write.command(sh, cmd, func(ctx context.Context, link *connect.Link, args []string) error {
		done := sh.effectOfUndrain(ctx, link, args[0])
		response, err := call(ctx, sh, v1.NewNodeServiceClient(link).UndrainNode, &v1.UndrainNodeRequest{
			RequestId: write.id(link), Id: args[0], ExpectedGeneration: write.expected.get(),
		})
		return write.printResult(sh, err, response, "%s", done)
	})
}

// effectOfUndrain returns what to print after an undrain. It ignores errors, since the undrain reports them.
func (sh *shell) effectOfUndrain(ctx context.Context, link *connect.Link, id string) string {
	api, text := v1.NewNodeServiceClient(link), id+" is no longer drained."
	found, err := call(ctx, sh, api.GetNode, &v1.GetNodeRequest{Id: id, Stale: true})
	switch drain := found.GetNode().GetSettings().GetDrain(); {
	case err == nil && drain == nil:
		return id + " is not drained."
	case drain.GetMaintenance() != 0:
		answer, err := call(ctx, sh, api.CheckStop, &v1.CheckStopRequest{Nodes: []string{id}})
		if err != nil {
			text += "\nWarning: a maintenance drained it, and its command may still run; fix: if it does, drain the node again."
		} else if why := slice.Find(answer.GetWarnings(), (*v1.Reason).GetCode, reasons.CommandMayRun); why != nil {
			text += "\nWarning: " + reasons.Text(why) + "; fix: if it does, drain the node again."
		}
	}
	return text
}
