package main

import (
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"roster/cmd/internal/connect"
	"roster/cmd/internal/exit"
	"roster/cmd/internal/view"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

func newNodeOKToStop(sh *shell) *cobra.Command {
	request := &v1.CheckStopRequest{}
	var queue string
	cmd := &cobra.Command{
		Use:   "ok-to-stop [NODE…] [--with-member MEMBER]",
		Short: "Check whether you can stop nodes now",
		Long: `Check whether you can stop these nodes now, all at the same time. The exit code is 0 for yes,
and 2 for no. The command changes nothing, and the answer can change at any time.

The answer is no in these cases:

- A service would fall below its floor.
- The members would lose their quorum. Members that run on these nodes' hosts count as stopped.
  To ask about other members too, add --with-member.
- The nodes have queued mail on their disks. If they will return with these disks, add --queue
  keep.
- The nodes have mailboxes that no other node serves. Their users could not read mail.
- Clients would go to sick nodes, or find no node in DNS.

--allow-stop accepts the last two cases. It never accepts a broken floor or a lost quorum.
All rules are in docs/operate/maintenance.md.

If you plan to drain the nodes before you stop them, add --drain. The answer then also counts
the nodes that would take over.`,
		Example:           "  roster node ok-to-stop node-3 && ssh node-3 reboot",
		Args:              arguments(0, 1000),
		ValidArgsFunction: sh.completeNodes,
	}
	cmd.Flags().StringSliceVar(&request.Members, "with-member", nil, "`member` that you want to stop too, by its name or id; separate several with commas")
	cmd.Flags().BoolVar(&request.AllowStop, "allow-stop", false, "say yes even if some users could not reach their mailboxes, or clients would go to sick nodes")
	cmd.Flags().BoolVar(&request.Drain, "drain", false, "assume that you drain the nodes first, so that other nodes can take over")
	cmd.Flags().StringVar(&queue, "queue", "wait", "the `action` for queued mail: wait (say no until the queue is empty) or keep (the mail may stay on the disk until the node returns)")
	checkFirst(cmd, func() error {
		if queue != "wait" && queue != "keep" {
			return exit.Usagef("--queue is %q; fix: use wait or keep, or move the mail first with `roster queue move`", queue)
		}
		return nil
	})
	must(cmd.RegisterFlagCompletionFunc("with-member", func(cmd *cobra.Command, _ []string, typed string) ([]string, cobra.ShellCompDirective) {
		return sh.complete(memberNames)(cmd, nil, typed)
	}))
	return sh.readCommand(cmd, &request.Stale, func(ctx context.Context, link *connect.Link, args []string) error {
		if len(args) == 0 && len(request.GetMembers()) == 0 {
			return exit.Usagef("what would stop is missing: name nodes, or members with --with-member")
		}
		request.KeepQueue = queue == "keep"
		request.Nodes = slices.Compact(slices.Sorted(slices.Values(args)))
		response, err := call(ctx, sh, v1.NewNodeServiceClient(link).CheckStop, request)
		if err != nil {
			return err
		}
		err = sh.print(response, func(look view.Look) string {
			return view.StopCheck(look, append(slices.Clone(request.GetNodes()), request.GetMembers()...), request.GetDrain(), response)
		})
		return exitIfChanged(err, !response.GetOk())
	})
}

// checkQuorumAfterDrain fails if the members that answer now need the one on the drained
// node's host. Another member may have failed during the drain.
func (sh *shell) checkQuorumAfterDrain(ctx context.Context, link *connect.Link, node string) error {
	answer, err := call(ctx, sh, v1.NewNodeServiceClient(link).CheckStop, &v1.CheckStopRequest{Nodes: []string{node}, AllowStop: true})
	if err != nil {
		return fmt.Errorf("it is not known whether the members keep their quorum without the host of %s: %w", node, err)
	}
	lost := slice.Find(answer.GetReasons(), (*v1.Reason).GetCode, reasons.StopBreaksQuorum)
	if lost.GetArgs()["spare"] == "" {
		return nil
	}
	return exit.BlockedBy(lost, fmt.Errorf("do not stop the host of %s now: %s\n  fix: bring the other members back, then run `roster node ok-to-stop %[1]s`", node, reasons.Text(lost)))
}
