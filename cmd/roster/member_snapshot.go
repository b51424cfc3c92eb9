package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"roster/cmd/internal/connect"
	"roster/cmd/internal/exit"
	"roster/cmd/internal/terminal"
	"roster/cmd/internal/view"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/nightly"
)

func newMemberSnapshot(sh *shell) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "snapshot [MEMBER]",
		Short: "Save or inspect a backup, or shorten a member's log of changes",
		Long: `To make a backup, use "roster member snapshot save".

Without "save" or "inspect", this command makes a member shorten its log of changes. It also
tries again at once if its nightly snapshot has failed. Both stay in the member's data folder.
If you leave out MEMBER, the command uses the member that it connects to.`,
		Args:              arguments(0, 1),
		ValidArgsFunction: sh.complete(memberNames),
	}
	cmd.AddCommand(newSnapshotSave(sh), newSnapshotInspect(sh))
	return sh.linkCommand(cmd, func(ctx context.Context, link *connect.Link, args []string) error {
		cluster := v1.NewClusterServiceClient(link)
		if len(args) == 1 {
			member, err := sh.member(ctx, link, args[0])
			if err != nil {
				return err
			}
			one, err := link.On(member.GetAddress())
			if err != nil {
				return fmt.Errorf("reach member %s: %w", memberLabel(member), err)
			}
			cluster = v1.NewClusterServiceClient(one)
		}
		response, err := call(ctx, sh, cluster.SnapshotMember, &v1.SnapshotMemberRequest{})
		if err != nil {
			return err
		}
		return sh.printResult(response, "The member has shortened its log of changes up to index %d. This is no backup: `roster member snapshot save` makes one.", response.GetIndex())
	})
}

// snapshotSaver has the flags of `roster member snapshot save`.
type snapshotSaver struct {
	sh                      *shell
	stale, replace, nightly bool
	keep                    int
	// given has the global flags, before a context has filled in the missing ones.
	given connect.Flags
	// joined means that the command calls with the certificate that a token gave to the unit.
	joined bool
}

func newSnapshotSave(sh *shell) *cobra.Command {
	s := &snapshotSaver{sh: sh}
	cmd := &cobra.Command{
		Use:   "save FILE | --nightly FOLDER [TOKEN]",
		Short: "Save a backup of the cluster's state, once or each night",
		Long: `Save a backup of the cluster's state to a file: nodes, topologies, freezes and events. The
file contains no mail. It has the key of the cluster's authority only in encrypted form. If the
command fails, it writes no file.

For production, run the command with --nightly, as root on a host without a member. It saves a
snapshot in FOLDER, and starts a systemd timer that saves one each night. If no such host has
saved the recovery file yet, it also writes that to the current folder. It asks you for the
file's passphrase, or reads it from the variable ROSTER_PASSPHRASE.

With a TOKEN of "roster token create backup", the host gets a certificate that is only for
backups. Without one, the timer uses your certificate.

` + tokenHelp,
		Example: `  roster member snapshot save --nightly /var/backups/roster -
  roster member snapshot save roster-$(date +%F).snapshot`,
		Args: arguments(1, 2),
	}
	cmd.Flags().BoolVar(&s.stale, "stale", false, "accept a state that may be out of date; this also works without a leader")
	cmd.Flags().BoolVar(&s.replace, "replace", false, "overwrite an existing file")
	cmd.Flags().BoolVar(&s.nightly, "nightly", false, "save a snapshot in FOLDER now and each night")
	cmd.Flags().IntVar(&s.keep, "keep", nightly.Keep, "save in a folder, under the date of the last night, and keep this `number` of such files")
	exclude(cmd, "nightly", "stale")
	checkFirst(cmd, func() error { s.given = sh.connect; return nil })
	save := sh.withLink(func(ctx context.Context, link *connect.Link, args []string) (err error) {
		path := args[0]
		var summary *storev1.SnapshotSummary
		switch {
		case s.nightly:
			return s.enable(ctx, link, path)
		case cmd.Flags().Changed("keep"):
			path, summary, err = s.saveInFolder(ctx, link, path)
		default:
			summary, err = s.save(ctx, link, path, s.replace)
		}
		if err != nil {
			return err
		}
		err = sh.print(summary, func(look view.Look) string {
			return fmt.Sprintf("%s has the state of index %d, %d bytes.\n\n", path, summary.GetIndex(), summary.GetSizeBytes()) + view.Snapshot(look, summary)
		})
		if !s.stale {
			sh.noteUncounted(confirmBackup(ctx, sh, link, v1.BackupKind_BACKUP_KIND_SNAPSHOT))
		}
		return err
	})
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		hasToken := len(args) == 2
		switch {
		case s.keep < 1:
			return exit.Usagef("--keep is %d\n  fix: keep at least 1", s.keep)
		case hasToken && !s.nightly:
			return exit.Usagef("only --nightly takes a token\n  fix: name one file, or add --nightly")
		case hasToken:
			if err := s.join(cmd.Context(), args[1]); err != nil {
				return err
			}
		}
		return save(cmd, args)
	}
	return cmd
}

// saveInFolder saves the snapshot of the last night, and then deletes the oldest ones.
func (s *snapshotSaver) saveInFolder(ctx context.Context, link *connect.Link, dir string) (string, *storev1.SnapshotSummary, error) {
	response, err := call(ctx, s.sh, v1.NewClusterServiceClient(link).GetStatus, &v1.GetStatusRequest{Stale: s.stale})
	if err != nil {
		return "", nil, err
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return "", nil, fmt.Errorf("save the snapshot: %w", err)
	}
	folder, now := nightly.Folder{Dir: dir, Cluster: filepath.Base(response.GetStatus().GetCluster())}, time.Now()
	summary, err := s.save(ctx, link, folder.Path(now), true)
	if err != nil {
		return "", nil, err
	}
	return folder.Path(now), summary, folder.Prune(now, s.keep)
}

func (s *snapshotSaver) save(ctx context.Context, link *connect.Link, path string, replace bool) (*storev1.SnapshotSummary, error) {
	ctx, cancel := s.sh.connect.Long(ctx, waitTimeout)
	defer cancel()
	var stream v1.ClusterService_SaveSnapshotClient
	// The call is made only after saveBackup has checked that the file may
	// be written.
	next := func() ([]byte, error) {
		if stream == nil {
			var err error
			if stream, err = v1.NewClusterServiceClient(link).SaveSnapshot(ctx, &v1.SaveSnapshotRequest{Stale: s.stale}); err != nil {
				return nil, err
			}
		}
		piece, err := stream.Recv()
		return piece.GetData(), err
	}
	summary, err := saveBackup(path, replace, next, s.sh.progress())
	if errors.Is(err, errBackupExists) {
		return nil, fmt.Errorf("%w\n  fix: name another file, or add --replace", err)
	}
	return summary, err
}

// progress returns a function that shows the received size on a terminal.
func (sh *shell) progress() func(uint64) {
	if !terminal.Is(sh.err) {
		return func(uint64) {}
	}
	return func(bytes uint64) { fmt.Fprintf(sh.err, "\r%.1f MiB\x1b[K\r", float64(bytes)/(1<<20)) }
}

func newSnapshotInspect(sh *shell) *cobra.Command {
	return &cobra.Command{
		Use:   "inspect FILE",
		Short: "Verify a snapshot file, and show what it contains",
		Long:  `Verify a snapshot file, and show what it contains. The command does not contact a member.`,
		Args:  arguments(1, 1),
		RunE: func(_ *cobra.Command, args []string) error {
			summary, err := inspectBackup(args[0])
			return show(sh, summary, err, view.Snapshot, summary)
		},
	}
}
