package main

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"roster/cmd/internal/connect"
	"roster/cmd/internal/terminal"
	"roster/cmd/internal/view"
	v1 "roster/proto/roster/v1"
)

func newMemberSnapshot(sh *shell) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "snapshot [MEMBER]",
		Short: "Save or inspect a backup, or shorten a member's log of changes",
		Long: `To make a backup, use "roster member snapshot save".

Without "save" or "inspect", this command makes a member shorten its log of changes. For that,
the member writes a copy of the cluster's state to its own data folder. If you leave out
MEMBER, the command uses the member that it connects to.`,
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
		return sh.printResult(response, "Snapshot of index %d written, %d bytes.", response.GetIndex(), response.GetSizeBytes())
	})
}

func newSnapshotSave(sh *shell) *cobra.Command {
	var replace bool
	request := &v1.SaveSnapshotRequest{}
	cmd := &cobra.Command{
		Use:   "save FILE",
		Short: "Save a backup of the cluster's state to a file",
		Long: `Save a backup of the cluster's state to a file: nodes, topologies, freezes and events. The
file contains no mail. It has the key of the cluster's authority only in encrypted form. If the
command fails, it writes no file.`,
		Example: "  roster member snapshot save roster-$(date +%F).snapshot",
		Args:    arguments(1, 1),
	}
	cmd.Flags().BoolVar(&request.Stale, "stale", false, "accept a state that may be out of date; this also works without a leader")
	cmd.Flags().BoolVar(&replace, "replace", false, "overwrite an existing file")
	return sh.linkCommand(cmd, func(ctx context.Context, link *connect.Link, args []string) error {
		ctx, cancel := sh.connect.Long(ctx, waitTimeout)
		defer cancel()
		var stream v1.ClusterService_SaveSnapshotClient
		// The call is made only after saveBackup has checked that the file may
		// be written.
		next := func() ([]byte, error) {
			if stream == nil {
				var err error
				if stream, err = v1.NewClusterServiceClient(link).SaveSnapshot(ctx, request); err != nil {
					return nil, err
				}
			}
			piece, err := stream.Recv()
			return piece.GetData(), err
		}
		summary, err := saveBackup(args[0], replace, next, sh.progress())
		if errors.Is(err, errBackupExists) {
			return fmt.Errorf("%w\n  fix: name another file, or add --replace", err)
		}
		if err != nil {
			return err
		}
		return sh.print(summary, func(look view.Look) string {
			return fmt.Sprintf("%s has the state of index %d, %d bytes.\n\n", args[0], summary.GetIndex(), summary.GetSizeBytes()) + view.Snapshot(look, summary)
		})
	})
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
