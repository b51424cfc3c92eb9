package main

import (
	"context"

	"github.com/spf13/cobra"

	"roster/cmd/internal/connect"
	"roster/cmd/internal/view"
	v1 "roster/proto/roster/v1"
)

func newUser(sh *shell) *cobra.Command {
	return group("user", "Give people and scripts access to the cluster", "", newUserCreate(sh), newUserList(sh))
}

func newUserList(sh *shell) *cobra.Command {
	request := &v1.ListUsersRequest{}
	cmd := &cobra.Command{
		Use:   "list",
		Short: "List the users that the cluster knows",
		Long: `List the users that the cluster knows: those in its events, and those who have connected to
the answering member since it started.

A certificate can be valid although its user is not listed. An external authority issues
certificates without telling the cluster, and a restore loses the users that were created
after the snapshot.`,
	}
	return sh.readCommand(cmd, &request.Stale, func(ctx context.Context, link *connect.Link, _ []string) error {
		response, err := list(ctx, sh, v1.NewUserServiceClient(link).ListUsers, request)
		return show(sh, response, explainUnsupported(err), view.Users, response.GetUsers())
	})
}
