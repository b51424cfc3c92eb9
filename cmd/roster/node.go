package main

import (
	"context"

	"github.com/spf13/cobra"

	"roster/cmd/internal/connect"
	"roster/cmd/internal/view"
	v1 "roster/proto/roster/v1"
)

func newNode(sh *shell) *cobra.Command {
	return group("node", "Show and change nodes",
		"A node is a mail host with one agent. A node joins the cluster when its agent first connects.",
		newNodeList(sh), newNodeGet(sh),
		newNodeCordon(sh), newNodeUncordon(sh), newNodeDrain(sh), newNodeUndrain(sh),
		newNodeOKToStop(sh), newNodeActivate(sh), newNodeDeactivate(sh), newNodeRetry(sh), newNodeFenced(sh), newNodeAdopt(sh), newNodeReplace(sh), newNodeUpdate(sh), newNodeRemove(sh))
}

func newNodeList(sh *shell) *cobra.Command {
	request := &v1.ListNodesRequest{}
	cmd := &cobra.Command{
		Use:   "list",
		Short: "List the nodes",
	}
	return sh.readCommand(cmd, &request.Stale, func(ctx context.Context, link *connect.Link, _ []string) error {
		response, err := list(ctx, sh, v1.NewNodeServiceClient(link).ListNodes, request)
		return show(sh, response, err, view.Nodes, response.GetNodes())
	})
}

func newNodeGet(sh *shell) *cobra.Command {
	request := &v1.GetNodeRequest{}
	cmd := &cobra.Command{
		Use:               "get NODE",
		Short:             "Show all details of a node",
		Args:              arguments(1, 1),
		ValidArgsFunction: sh.complete(nodeIDs),
	}
	cmd.Flags().Bool("wide", false, "show a row for each stopped service; without this flag, a terminal leaves these rows out")
	return sh.readCommand(cmd, &request.Stale, func(ctx context.Context, link *connect.Link, args []string) error {
		request.Id = args[0]
		response, err := call(ctx, sh, v1.NewNodeServiceClient(link).GetNode, request)
		if err != nil {
			return err
		}
		var s *v1.Status
		if sh.format == view.AsTable && view.MayHaveFault(response) {
			s, _ = sh.status(ctx, link, request.GetStale()) // the node is shown also without its findings
		}
		return sh.print(response, func(look view.Look) string { return view.Node(look, response, s) })
	})
}

// nodeWrite has the flags of all commands that change a node.
type nodeWrite struct {
	writeFlags
	expected optionalNumber
}

// command completes a command that changes one node.
func (n *nodeWrite) command(sh *shell, cmd *cobra.Command, do action) *cobra.Command {
	cmd.Args, cmd.ValidArgsFunction = arguments(1, 1), sh.complete(nodeIDs)
	n.expected.addTo(cmd, "expected-generation", "for scripts: fail if the node's services or settings have changed since you read this `number` from the key \"generation\" of \"roster node get -o json\"")
	return n.writeFlags.command(sh, cmd, do)
}

func newNodeCordon(sh *shell) *cobra.Command {
	var write nodeWrite
	cmd := &cobra.Command{
		Use:     "cordon NODE",
		Short:   "Stop placing new services on a node",
		Long:    "Stop placing new services on a node. The node keeps its slots and its services.",
		Example: `  roster node cordon mail-3 --reason "disk is slow"`,
	}
	write.addReasonTo(cmd)
	return write.command(sh, cmd, func(ctx context.Context, link *connect.Link, args []string) error {
		response, err := call(ctx, sh, v1.NewNodeServiceClient(link).CordonNode, &v1.CordonNodeRequest{
			RequestId: write.id(link), Id: args[0], ExpectedGeneration: write.expected.get(), Reason: write.reason,
		})
		return write.printResult(sh, err, response, "%s is cordoned. It keeps its services and gets no new ones.", args[0])
	})
}

func newNodeUncordon(sh *shell) *cobra.Command {
	var write nodeWrite
	cmd := &cobra.Command{
		Use:   "uncordon NODE",
		Short: "Allow new services on a cordoned node again",
	}
	return write.command(sh, cmd, func(ctx context.Context, link *connect.Link, args []string) error {
		response, err := call(ctx, sh, v1.NewNodeServiceClient(link).UncordonNode, &v1.UncordonNodeRequest{
			RequestId: write.id(link), Id: args[0], ExpectedGeneration: write.expected.get(),
		})
		return write.printResult(sh, err, response, "%s is no longer cordoned.", args[0])
	})
}
