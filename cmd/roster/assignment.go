package main

import (
	"context"
	"slices"

	"github.com/spf13/cobra"

	"roster/cmd/internal/connect"
	"roster/cmd/internal/view"
	v1 "roster/proto/roster/v1"
)

func newAssignment(sh *shell) *cobra.Command {
	return group("assignment", "Show which services each node should run", "", newAssignmentList(sh))
}

func newAssignmentList(sh *shell) *cobra.Command {
	request := &v1.ListAssignmentsRequest{}
	cmd := &cobra.Command{
		Use:   "list",
		Short: "List which services each node should run, and why",
	}
	cmd.Flags().StringVar(&request.Node, "node", "", "only this `node`")
	cmd.Flags().StringVar(&request.Service, "service", "", "only this `service`")
	return sh.readCommand(cmd, &request.Stale, func(ctx context.Context, link *connect.Link, _ []string) error {
		response, err := list(ctx, sh, v1.NewAssignmentServiceClient(link).ListAssignments, request)
		if err == nil && request.GetService() != "" && !assigned(response.GetNodes()) {
			err = sh.checkService(ctx, link, request.GetService())
		}
		return show(sh, response, err, view.Assignments, response.GetNodes())
	})
}

// assigned reports whether any service is assigned.
func assigned(nodes []*v1.NodeAssignments) bool {
	return slices.ContainsFunc(nodes, func(n *v1.NodeAssignments) bool { return len(n.GetAssignments()) > 0 })
}
