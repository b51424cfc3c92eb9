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
		newNodeOKToStop(sh), newNodeActivate(sh), newNodeDeactivate(sh), newNodeRetry(sh), newNodeAdopt(sh), newNodeReplace(sh), newNodeUpdate(sh), newNodeRemove(sh))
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
	return sh.readCommand(cmd, &request.Stale, func(ctx context.Context, link *connect.Link, args []string) error {
		request.Id = args[0]
		response, err := call(ctx, sh, v1.NewNodeServiceClient(link).GetNode, request)
		return show(sh, response, err, view.Node, response.GetNode())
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
	n.expected.addTo(cmd, "expected-generation", "fail if the node's assignments have changed since this `generation`, which \"roster node get\" shows")
	return n.writeFlags.command(sh, cmd, do)
}
