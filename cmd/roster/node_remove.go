package main

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"roster/cmd/internal/connect"
	"roster/cmd/internal/exit"
	"roster/cmd/internal/view"
	"roster/internal/slice"
	"roster/proto/english"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

func newNodeRemove(sh *shell) *cobra.Command {
	var write nodeWrite
	var force, drain bool
	var deadline time.Duration
	cmd := &cobra.Command{
		Use:   "remove NODE",
		Short: "Remove a node from the cluster, or retire its host",
		Long: `Remove a node from the cluster permanently. To retire a host that runs, add --drain. Roster then
does these steps:

1. It drains the node, and moves the node's queued mail to other nodes.
2. If a member runs on the host, it removes that member. For that, you must be an admin.
3. It removes the node, once that has no services, no mail and no users.

It changes nothing if the host has local mailboxes, or if a floor or the quorum needs the host.
The command exits with 3 if the time limit passes, and with 5 if you must do something first,
for example because a message cannot move. After that or after Ctrl-C, run it again to
continue. To keep the host instead, run "roster node undrain".

Without --drain, the node must be down, and must have no services and no queued mail. If the
host is lost, add --force. Services can then fall below their floors, and no other node delivers
the mail in the node's queue. Without --drain, the command stops no service and removes no
member.

The node's agent cannot connect again. To add the host again, move the agent's data folder
away, and run "roster agent join" with a new token.`,
		Example: `  roster node remove mail-3 --drain --deadline 30m`,
	}
	cmd.Flags().BoolVar(&drain, "drain", false, "first drain the node, move its queued mail, and remove the member on its host; wait at most --timeout (default 1h)")
	cmd.Flags().DurationVar(&deadline, "deadline", 0, "with --drain: end the sessions after this `duration` at the latest, such as 30m")
	cmd.Flags().BoolVar(&force, "force", false, "remove the node even if it is up, or still has services or queued mail")
	exclude(cmd, "drain", "force")
	checkFirst(cmd, func() error {
		if cmd.Flags().Changed("deadline") && (!drain || deadline <= 0) {
			return exit.Usagef("--deadline needs --drain, and a duration such as 30m")
		}
		return nil
	})
	write.addYesTo(cmd)
	return write.command(sh, cmd, func(ctx context.Context, link *connect.Link, args []string) error {
		if drain {
			return sh.retireHost(ctx, link, &write, args[0], deadline)
		}
		cost := sh.costOfRemoval(ctx, link, args[0], force)
		if !write.yes {
			if _, err := call(ctx, sh, v1.NewNodeServiceClient(link).GetNode, &v1.GetNodeRequest{Id: args[0]}); err != nil {
				return err
			}
			for _, sentence := range cost {
				sh.printProse("%s", sentence)
			}
		}
		if err := write.confirm(ctx, sh, fmt.Sprintf("Remove node %s permanently?", args[0]), "fix: add --yes to remove it without a question"); err != nil {
			return err
		}
		response, err := call(ctx, sh, v1.NewNodeServiceClient(link).RemoveNode, &v1.RemoveNodeRequest{
			RequestId: write.id(link), Id: args[0], ExpectedGeneration: write.expected.get(), Force: force,
		})
		if err != nil {
			return write.outcome(err)
		}
		if sh.format != view.AsTable {
			for _, sentence := range cost {
				sh.printProse("%s", sentence)
			}
			cost = nil
		}
		return sh.printResult(response, "%s", strings.Join(append([]string{args[0] + " is removed. Its services continue to run."}, cost...), "\n"))
	})
}

// costOfRemoval returns sentences about the members on a node's host. With force, they also say why
// the node may not stop. A missing answer does not stop the removal.
func (sh *shell) costOfRemoval(ctx context.Context, link *connect.Link, node string, force bool) (cost []string) {
	answer, err := call(ctx, sh, v1.NewNodeServiceClient(link).CheckStop, &v1.CheckStopRequest{Nodes: []string{node}})
	if err != nil && force {
		return []string{"The effects are not known: " + exit.Sentence(err) + "."}
	}
	if members := answer.GetMembers(); len(members) > 0 {
		cost = append(cost, fmt.Sprintf("The host of %s also runs member %s, which stays in the cluster. Before you give up the host, run `roster member remove %s`.",
			node, english.And(members), members[0]))
	}
	against := slice.Filter(answer.GetReasons(), func(why *v1.Reason) bool { return force || why.GetCode() == reasons.StopBreaksQuorum })
	if !answer.GetOk() && len(against) > 0 {
		cost = append(cost, "Do not stop the host now: "+strings.Join(reasons.Texts(reasons.Folded(against)), "; ")+".")
	}
	for _, text := range reasons.Texts(answer.GetWarnings()) {
		cost = append(cost, "Warning: "+text+".")
	}
	return cost
}
