package main

import (
	"context"
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"roster/cmd/internal/ask"
	"roster/cmd/internal/connect"
	"roster/cmd/internal/view"
	v1 "roster/proto/roster/v1"
)

func newCA(sh *shell) *cobra.Command {
	return group("ca", "Show, replace and export the cluster's own certificate authority",
		`The cluster's own certificate authority issues the certificates of members, agents and
users. "roster init" creates it. If you want to use another authority, see "roster certs".`,
		newCAStatus(sh), newCARotate(sh), newCAExport(sh))
}

func newCAStatus(sh *shell) *cobra.Command {
	request := &v1.GetAuthorityRequest{}
	cmd := &cobra.Command{
		Use:   "status",
		Short: "Show the certificate authority, and the progress of its replacement",
	}
	return sh.readCommand(cmd, &request.Stale, func(ctx context.Context, link *connect.Link, _ []string) error {
		response, err := call(ctx, sh, v1.NewAuthorityServiceClient(link).GetAuthority, request)
		return show(sh, response, err, view.Authority, response)
	})
}

func newCARotate(sh *shell) *cobra.Command {
	var write writeFlags
	request := &v1.RotateAuthorityRequest{}
	cmd := &cobra.Command{
		Use:   "rotate",
		Short: "Replace the certificate authority",
		Long: `Replace the certificate authority. All services continue to run. Roster does these steps:

1. All members and agents trust the old and the new authority.
2. Members, agents and users get certificates from the new authority.
3. When the last certificate of the old authority has expired, members and agents no longer trust it.

Steps 2 and 3 wait until all members and nodes are ready for them. If a node never comes
back, or if somebody stole the key of the old authority, do not wait: run the command again
with --skip-waiting. Each run starts the next step. "roster ca status" shows the current one.
Members and agents that have no new certificate when step 3 starts must join again. For users
that have none, run "roster user create".`,
		Example: `  roster ca rotate
  roster ca status`,
	}
	cmd.Flags().BoolVar(&request.SkipWaiting, "skip-waiting", false, "start the next step of the replacement immediately")
	write.addYesTo(cmd)
	cmd.RunE = sh.withLink(func(ctx context.Context, link *connect.Link, _ []string) error {
		authorities := v1.NewAuthorityServiceClient(link)
		if request.GetSkipWaiting() {
			now, err := call(ctx, sh, authorities.GetAuthority, &v1.GetAuthorityRequest{})
			if err != nil {
				return err
			}
			question := fmt.Sprintf("%d members and %d nodes have no new certificate yet, and must join again. Continue?", len(now.GetWaitingMembers()), len(now.GetWaitingNodes()))
			if err := write.confirm(ctx, sh, question, "fix: add --yes to continue without a question"); err != nil {
				return err
			}
		}
		response, err := call(ctx, sh, authorities.RotateAuthority, request)
		if err != nil {
			return err
		}
		return sh.printResult(response, "The certificate authority is being replaced. `roster ca status` shows the progress.")
	})
	return cmd
}

func newCAExport(sh *shell) *cobra.Command {
	return &cobra.Command{
		Use:   "export FILE",
		Short: "Write a recovery file for the certificate authority",
		Long: `Write a recovery file for the certificate authority. If all members are lost,
"roster member restore" can restore the cluster from a snapshot. With this file, agents and
users then still trust the cluster. Keep the file and the snapshots in different places.

The command encrypts the file with a passphrase. It asks you for the passphrase, or reads it
from the variable ROSTER_PASSPHRASE.

Run this command once for each cluster. The file remains valid if the authority is replaced.`,
		Example: "  roster ca export mail.recovery",
		Args:    arguments(1, 1),
		RunE: sh.withLink(func(ctx context.Context, link *connect.Link, args []string) error {
			file, err := os.OpenFile(args[0], os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
			if err != nil {
				return fmt.Errorf("write the recovery file: %w", err)
			}
			defer func() { _ = file.Close() }()
			response, err := exportAuthority(ctx, sh, link)
			if err == nil {
				_, err = file.Write(response.GetFile())
			}
			if err == nil {
				err = file.Sync()
			}
			if err != nil {
				_ = os.Remove(args[0]) // it is empty or incomplete
				return err
			}
			sh.printLine("%s was written. Keep it apart from the snapshots, and remember the passphrase.", args[0])
			return nil
		}),
	}
}

func exportAuthority(ctx context.Context, sh *shell, link *connect.Link) (*v1.ExportAuthorityResponse, error) {
	passphrase, err := ask.Passphrase(sh.in, sh.err, true)
	if err != nil {
		return nil, err
	}
	return call(ctx, sh, v1.NewCertificateServiceClient(link).ExportAuthority, &v1.ExportAuthorityRequest{Passphrase: passphrase})
}
