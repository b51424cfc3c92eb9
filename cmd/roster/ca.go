package main

import (
	"context"
	"fmt"
	"log/slog"
	"os"

	"github.com/spf13/cobra"

	"roster/cmd/internal/connect"
	"roster/cmd/internal/terminal"
	"roster/cmd/internal/view"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
)

func newCA(sh *shell) *cobra.Command {
	return group("ca", "Show, replace and export the cluster's own certificate authority",
		`The cluster's own certificate authority issues the certificates of members, agents and
users. "roster init" creates it. To revoke a certificate, or to use an external authority, see
"roster certs" instead. Neither command is about the certificates of your mail servers.`,
		newCAStatus(sh), newCACreate(sh), newCARotate(sh), newCAExport(sh))
}

func newCAStatus(sh *shell) *cobra.Command {
	request := &v1.GetAuthorityRequest{}
	var renew bool
	cmd := &cobra.Command{
		Use:   "status",
		Short: "Show the certificate authority, and the progress of its replacement",
		Long: `Show the certificate authority, and the progress of its replacement.

With --renew, the command keeps running. It renews your certificate when that is due, and when
the authority is replaced. This is for programs that only read the files, such as Prometheus.
The unit roster-renew@ACCOUNT runs it for the files in /etc/roster/ACCOUNT/roster.`,
	}
	cmd.Flags().BoolVar(&renew, "renew", false, "keep running, and keep your certificate valid")
	return sh.readCommand(cmd, &request.Stale, func(ctx context.Context, link *connect.Link, _ []string) error {
		if renew {
			return sh.connect.KeepRenewed(ctx, slog.New(slog.NewTextHandler(sh.err, nil)))
		}
		response, err := call(ctx, sh, v1.NewAuthorityServiceClient(link).GetAuthority, request)
		return show(sh, response, err, view.Authority, response)
	})
}

func newCAExport(sh *shell) *cobra.Command {
	return &cobra.Command{
		Use:   "export FILE",
		Short: "Write a recovery file for the certificate authority",
		Long: `Write a recovery file for the cluster's certificate authority. Run this command once for each
cluster. The file stays valid if you replace the authority.

You need the file if all members are lost, and you restore a backup with
"roster member restore". Without the file, all agents and users then need new certificates.
Keep the file and the backups in different places.

The command encrypts the file with a passphrase. It asks you for the passphrase, or reads it
from the variable ROSTER_PASSPHRASE.`,
		Example: "  roster ca export mail.recovery",
		Args:    arguments(1, 1),
		RunE: sh.withLink(func(ctx context.Context, link *connect.Link, args []string) error {
			path := args[0]
			if _, err := os.Lstat(path); err == nil {
				return fmt.Errorf("write the recovery file: %s exists already\n  fix: name another file", path)
			}
			passphrase, err := terminal.AskPassphrase(ctx, sh.in, sh.err, true)
			if err != nil {
				return err
			}
			if err := exportAuthority(ctx, sh, link, path, passphrase); err != nil {
				return err
			}
			sh.printLine("%s was written. Keep it apart from the snapshots, and remember the passphrase.", path)
			sh.noteUncounted(confirmBackup(ctx, sh, link, v1.BackupKind_BACKUP_KIND_RECOVERY_FILE))
			return sh.printData(&filev1.WrittenFiles{Files: []string{path}})
		}),
	}
}

// exportAuthority writes a recovery file. It creates the file first, since the cluster
// records each export.
func exportAuthority(ctx context.Context, sh *shell, link *connect.Link, path, passphrase string) error {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return fmt.Errorf("write the recovery file: %w", err)
	}
	defer file.Close()
	response, err := call(ctx, sh, v1.NewCertificateServiceClient(link).ExportAuthority, &v1.ExportAuthorityRequest{Passphrase: passphrase})
	if err == nil {
		_, err = file.Write(response.GetFile())
	}
	if err == nil {
		err = file.Sync()
	}
	if err != nil {
		_ = os.Remove(path) // it is empty or incomplete
	}
	return err
}
