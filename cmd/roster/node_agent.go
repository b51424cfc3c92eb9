package main

import (
	"context"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"roster/cmd/internal/connect"
	"roster/cmd/internal/exit"
	v1 "roster/proto/roster/v1"
)

func newNodeActivate(sh *shell) *cobra.Command {
	var write nodeWrite
	var allowStop bool
	cmd := &cobra.Command{
		Use:   "activate NODE…",
		Short: "Let Roster manage a node's services",
		Long: `Let Roster start and stop the services of a node whose agent has only observed so far. The
agent takes control of the services that already run, without a restart.

The node keeps the services of its pool, and Roster drains and stops its other ones. The command
fails if no pool takes the node, or if no other node would serve the clients of such a service.
--allow-stop accepts that.

If you name several nodes, the command activates them in order, and stops at the first failure.
With -o json or -o yaml, it prints only the result for the last node.`,
	}
	cmd.Flags().BoolVar(&allowStop, "allow-stop", false, "let Roster stop services although no pool takes the node, or no other node serves their clients")
	cmd = write.command(sh, cmd, func(ctx context.Context, link *connect.Link, nodes []string) (err error) {
		if len(nodes) > 1 && len(givenFlags(cmd, "request-id", "expected-generation")) > 0 {
			return exit.Usagef("--request-id and --expected-generation are for one node\n  fix: leave them out, or name one node")
		}
		var response *v1.ActivateNodeResponse
		for i, node := range nodes {
			one := write                                           // each node has a request id of its own
			limited, cancel := sh.connect.Long(ctx, 3*time.Minute) // the member waits for first checks
			response, err = v1.NewNodeServiceClient(link).ActivateNode(limited, &v1.ActivateNodeRequest{
				RequestId: one.id(link), Id: node, ExpectedGeneration: write.expected.get(), AllowStop: allowStop,
			})
			cancel()
			if err != nil && len(nodes) > 1 {
				sh.printLine("Activated %d of %d nodes. Still to do: %s", i, len(nodes), strings.Join(nodes[i:], " "))
				return err
			} else if err != nil {
				return one.outcome(err)
			}
		}
		return sh.printResult(response, "Roster now manages %s, and starts and stops services there. Those that stay continue without a restart.", strings.Join(nodes, ", "))
	})
	cmd.Args, cmd.ValidArgsFunction = arguments(1, 1000), sh.completeNodes
	return cmd
}

func newNodeDeactivate(sh *shell) *cobra.Command {
	var write nodeWrite
	cmd := &cobra.Command{
		Use:   "deactivate NODE",
		Short: "Stop managing a node's services",
		Long: `Stop managing a node's services. The services continue to run. From now on, the node's agent
only reports. The command fails while the agent itself runs a Stalwart.`,
		Example: "  roster node deactivate mail-3",
	}
	return write.command(sh, cmd, func(ctx context.Context, link *connect.Link, args []string) error {
		response, err := call(ctx, sh, v1.NewNodeServiceClient(link).DeactivateNode, &v1.DeactivateNodeRequest{
			RequestId: write.id(link), Id: args[0], ExpectedGeneration: write.expected.get(),
		})
		return write.printResult(sh, err, response, "%s only reports now. Its services continue to run.", args[0])
	})
}

func newNodeAdopt(sh *shell) *cobra.Command {
	var write nodeWrite
	cmd := &cobra.Command{
		Use:   "adopt NODE",
		Short: "Make an agent follow the cluster again after a restore",
		Long: `Make an agent follow the cluster again after "roster member restore". "roster status" names the
nodes that need this.

A node needs it if Roster changed the node's services after the backup was saved. The agent's
list of services is then newer than the list in the restored cluster. So the agent ignores the
cluster, and keeps its services running.

After this command, the agent runs the services that the restored cluster gives it. If a
service must move to another node, Roster first waits until the service is ready on that node.
Only then does it stop the service on this node.`,
	}
	return write.command(sh, cmd, func(ctx context.Context, link *connect.Link, args []string) error {
		response, err := call(ctx, sh, v1.NewNodeServiceClient(link).AdoptNode, &v1.AdoptNodeRequest{
			RequestId: write.id(link), Id: args[0], ExpectedGeneration: write.expected.get(),
		})
		return write.printResult(sh, err, response, "%s follows the cluster again.", args[0])
	})
}

func newNodeReplace(sh *shell) *cobra.Command {
	var write nodeWrite
	var force bool
	cmd := &cobra.Command{
		Use:   "replace NODE",
		Short: "Let an agent on a new host take over a node",
		Long: `Let a new host take the place of a node, for example after the old host is lost. The new host
gets the node's id, slots and settings.

1. Run this command. From then on, the old agent cannot connect to the cluster.
2. On the new host, write the node's id into the agent's config.
3. On the new host, run "roster agent join" with a new token, and start the agent.

The command fails if the old agent is still up. To replace that agent anyway, add --force. The
command does not stop the services on the old host.

If the node's pool has the key "users", also power the old host off, and then run
"roster node fenced". Until then, no other host may open the mailboxes of that node's Dovecot
users.`,
	}
	cmd.Flags().BoolVar(&force, "force", false, "replace the agent even if it is up")
	return write.command(sh, cmd, func(ctx context.Context, link *connect.Link, args []string) error {
		text := "Now start the new agent with the node id %[1]s. The old agent cannot connect again. Its services continue to run."
		if old, _ := call(ctx, sh, v1.NewNodeServiceClient(link).GetNode, &v1.GetNodeRequest{Id: args[0], Stale: true}); old.GetNode().GetUserGroups() > 0 {
			text += "\nThe old machine keeps its users. Power it off, and only then run `roster node fenced %[1]s`."
		}
		response, err := call(ctx, sh, v1.NewNodeServiceClient(link).ReplaceNode, &v1.ReplaceNodeRequest{
			RequestId: write.id(link), Id: args[0], ExpectedGeneration: write.expected.get(), Force: force,
		})
		return write.printResult(sh, err, response, text, args[0])
	})
}

func newNodeRetry(sh *shell) *cobra.Command {
	var write nodeWrite
	cmd := &cobra.Command{
		Use:   "retry NODE [SERVICE]",
		Short: "Retry the failed services of a node now",
		Long: `Retry all failed services of a node now, or only SERVICE. Without this command, Roster and
the node's agent wait longer after each failure before they try again.`,
		Example: "  roster node retry mail-3 imap",
	}
	cmd = write.command(sh, cmd, func(ctx context.Context, link *connect.Link, args []string) error {
		request := &v1.RetryNodeRequest{RequestId: write.id(link), Id: args[0], ExpectedGeneration: write.expected.get()}
		what := "What failed on " + args[0]
		if len(args) > 1 {
			request.Service = args[1]
			what = args[1] + " on " + args[0]
		}
		response, err := call(ctx, sh, v1.NewNodeServiceClient(link).RetryNode, request)
		return write.printResult(sh, err, response, "%s is tried again now.", what)
	})
	cmd.Args = arguments(1, 2)
	return cmd
}
