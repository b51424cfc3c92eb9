package main

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"roster/cmd/internal/connect"
	"roster/cmd/internal/view"
	v1 "roster/proto/roster/v1"
)

func newNodeFenced(sh *shell) *cobra.Command {
	var write writeFlags
	cmd := &cobra.Command{
		Use:   "fenced NODE",
		Short: "Tell Roster that a lost host is powered off, so that other nodes get its users",
		Long: `Tell Roster that a lost host is powered off, so that other nodes get its Dovecot users.

You need this only for a pool with the key "users". There, only one node opens each user's
mailbox. If that node is down, its users stay offline until Roster knows that the host is off.

Power the host off before you run this command. A host that is only paused or unreachable can
write to the mailboxes later, and corrupt them. You can safely boot the host again at any time.`,
		Example:           "  roster node fenced mail-2",
		Args:              arguments(1, 1),
		ValidArgsFunction: sh.complete(nodeIDs),
	}
	return write.command(sh, cmd, func(ctx context.Context, link *connect.Link, args []string) error {
		response, err := call(ctx, sh, v1.NewUserGroupServiceClient(link).ConfirmFenced, &v1.ConfirmFencedRequest{RequestId: write.id(link), Id: args[0]})
		return write.printResult(sh, err, response, "%s counts as powered off. Other nodes get its users.", args[0])
	})
}

// explainUser prints where a user is served.
func explainUser(sh *shell, stale bool) action {
	return func(ctx context.Context, link *connect.Link, args []string) error {
		name := loginName(args[1])
		response, err := call(ctx, sh, v1.NewUserGroupServiceClient(link).ExplainUser, &v1.ExplainUserRequest{User: name, Stale: stale})
		if err != nil {
			return err
		}
		return sh.print(response, func(look view.Look) string { return view.UserPlaces(look, name, response.GetPlaces()) })
	}
}

// loginName returns the user of an address, as with Dovecot's defaults: in lower case, and without a +tag.
func loginName(address string) string {
	local, domain, hasDomain := strings.Cut(strings.ToLower(address), "@")
	if user, _, _ := strings.Cut(local, "+"); user != "" {
		local = user
	}
	if !hasDomain {
		return local
	}
	return local + "@" + domain
}
