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
		Long: `Let Roster manage a node's services. Until now, the node's agent only reported. It takes
control of the services that already run, without a restart.

The command fails if the node runs a service that the topology does not place there, because
Roster would stop this service. To allow this, add --allow-stop.

Several nodes are activated in order, until one fails. JSON and YAML show the last one.`,
	}
	cmd.Flags().BoolVar(&allowStop, "allow-stop", false, "allow Roster to stop services that the topology does not place on this node")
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
		return sh.printResult(response, "Roster now manages %s, and starts and stops services there. Those that run continue without a restart.", strings.Join(nodes, ", "))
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
only reports.`,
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
		Long: `Make an agent follow the cluster again after a restore. If the cluster was restored from an
old snapshot, an agent can have newer assignments than the cluster. The agent then ignores
the cluster, and its services continue to run.

After this command, the agent accepts the cluster's assignments. If a service should not run
there, Roster stops it after its replacement is ready.`,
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
		Long: `Let an agent on a new host take over a node, with its slots and settings. After this
command, write the old node id into the agent's config on the new host. Run "roster agent
join" there with a new token, and start the agent. The old agent cannot connect again. The
services on the old host continue to run. It keeps its users of Dovecot until you power it
off and run "roster node fenced".

The command fails if the old agent is up. To replace it anyway, add --force.`,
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
