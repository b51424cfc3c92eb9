package main

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"roster/cmd/internal/connect"
	"roster/cmd/internal/exit"
	"roster/cmd/internal/view"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
)

// revokedWithin is how long `certs revoke` waits for all members, unless --timeout is given.
const revokedWithin = 30 * time.Second

func newCertsRevoke(sh *shell) *cobra.Command {
	var write writeFlags
	var force bool
	cmd := &cobra.Command{
		Use:   "revoke KIND/NAME",
		Short: "Revoke the certificates of a user, an agent or a member",
		Long: `Revoke all certificates that a user, an agent or a member has now. KIND is user, agent or
member. The members then refuse these certificates, and close the connections that use them.
Certificates that you create later for the same name are valid.

The command waits until all members have confirmed the revocation, for at most 30 s or
--timeout. If some members have not confirmed by then, it prints their names and exits with 3.

If the cluster has never issued a certificate for NAME, you have probably mistyped the name.
The command still stores the revocation, but fails unless you give --force. After a restore or
a recovery, or with an external authority, the cluster cannot know all names. An unknown name
then causes only a warning.`,
		Example:           "  roster certs revoke user/anna\n  roster certs revoke agent/mail-1",
		Args:              arguments(1, 1),
		ValidArgsFunction: cobra.FixedCompletions([]string{"user/", "agent/", "member/"}, cobra.ShellCompDirectiveNoFileComp|cobra.ShellCompDirectiveNoSpace),
	}
	cmd.Flags().BoolVar(&force, "force", false, "do not fail if the cluster does not know the name")
	write.addYesTo(cmd)
	return write.command(sh, cmd, func(ctx context.Context, link *connect.Link, args []string) error {
		if err := write.confirm(ctx, sh, fmt.Sprintf("Refuse the present certificates of %s?", args[0]), "fix: add --yes to revoke without a question"); err != nil {
			return err
		}
		request := &v1.RevokeCertificatesRequest{RequestId: write.id(link), Party: args[0], Force: force}
		for end := time.Now().Add(cmp.Or(sh.connect.Timeout, revokedWithin)); ; {
			// The same request id waits again, and revokes nothing twice.
			response, err := call(ctx, sh, v1.NewRevocationServiceClient(link).RevokeCertificates, request)
			if response.GetUnknown() {
				say(sh.noteStream(), "Warning: no certificate of %s is known. Check the name with `roster user list`, `roster node list` or `roster member list`.", args[0])
			}
			if err != nil || len(response.GetUnconfirmed()) == 0 {
				return write.printResult(sh, err, response, "Certificates of %s are refused on all members.", args[0])
			}
			if !pause.For(ctx, time.Second) || time.Now().After(end) {
				return exit.TimedOut(fmt.Errorf("certificates of %s are revoked, but these members have not confirmed it: %s\n  fix: bring them back, or stop them; then repeat the command",
					args[0], strings.Join(response.GetUnconfirmed(), ", ")))
			}
		}
	})
}

func newCertsRevocations(sh *shell) *cobra.Command {
	request := &v1.ListRevocationsRequest{}
	cmd := &cobra.Command{
		Use:   "revocations",
		Short: "List the users, agents and members whose certificates were revoked",
		Long: `List the users, agents and members whose certificates were revoked. Certificates that were
created after the listed time are valid.`,
	}
	return sh.readCommand(cmd, &request.Stale, func(ctx context.Context, link *connect.Link, _ []string) error {
		response, err := list(ctx, sh, v1.NewRevocationServiceClient(link).ListRevocations, request)
		return show(sh, response, err, view.Revocations, response.GetRevocations())
	})
}
