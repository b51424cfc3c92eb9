package main

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"roster/cmd/internal/connect"
	"roster/cmd/internal/exit"
	"roster/cmd/internal/view"
	v1 "roster/proto/roster/v1"
)

func newTopologyGet(sh *shell) *cobra.Command {
	var defaults bool
	request := &v1.GetTopologyRequest{}
	cmd := &cobra.Command{
		Use:   "get",
		Short: "Print the topology",
		Long:  `Print the current topology, or an old revision, as it was written.`,
	}
	cmd.Flags().Uint64Var(&request.Revision, "revision", 0, "print this old `revision`")
	cmd.Flags().BoolVar(&defaults, "defaults", false, "also print all keys that have default values")

	return sh.readCommand(cmd, &request.Stale, func(ctx context.Context, link *connect.Link, _ []string) error {
		response, err := call(ctx, sh, v1.NewTopologyServiceClient(link).GetTopology, request)
		if err != nil {
			return err
		}
		source := response.GetRevision().GetSource()
		if defaults {
			source = response.GetEffectiveSource()
		}
		return sh.printPlain(response, func(view.Look) string { return strings.TrimSuffix(string(source), "\n") + "\n" })
	})
}

func newTopologyHistory(sh *shell) *cobra.Command {
	request := &v1.ListTopologyRevisionsRequest{}
	cmd := &cobra.Command{
		Use:   "history",
		Short: "List the revisions of the topology, newest first",
	}
	return sh.readCommand(cmd, &request.Stale, func(ctx context.Context, link *connect.Link, _ []string) error {
		response, err := list(ctx, sh, v1.NewTopologyServiceClient(link).ListTopologyRevisions, request)
		return show(sh, response, err, view.Revisions, response.GetRevisions())
	})
}

func newTopologyDiff(sh *shell) *cobra.Command {
	var path string
	var detailed bool
	request := &v1.DiffTopologyRequest{}
	cmd := &cobra.Command{
		Use:   "diff [FROM [TO]] [-f FILE]",
		Short: "Compare two topologies",
		Long: `Compare two revisions of the topology, or a revision and a file. If you name only one of
them, the command compares it with the current topology.`,
		Example: "  roster topology diff 2 5\n  roster topology diff 2\n  roster topology diff -f mail.yaml",
		Args:    arguments(0, 2),
	}
	addFileFlag(cmd, &path, "compare with this topology `file`; - reads standard input")
	cmd.Flags().BoolVar(&detailed, "detailed-exitcode", false, "exit with 2 if there are differences")

	return sh.readCommand(cmd, &request.Stale, func(ctx context.Context, link *connect.Link, args []string) (err error) {
		switch {
		case path == "" && len(args) == 0:
			return exit.Usagef("nothing to compare with\n  fix: name a revision, two, or a file with -f")
		case path != "" && len(args) == 2:
			return exit.Usagef("it cannot compare two revisions and a file\n  fix: leave out -f, or the second revision")
		}
		for i, number := range []*uint64{&request.FromRevision, &request.ToRevision}[:len(args)] {
			if *number, err = revision(args[i]); err != nil {
				return err
			}
		}
		if request.FileName, request.Source, err = sh.readSource(path); err != nil {
			return err
		}
		response, err := call(ctx, sh, v1.NewTopologyServiceClient(link).DiffTopology, request)
		err = show(sh, response, err, view.Changes, response.GetChanges())
		return exitIfChanged(err, detailed && len(response.GetChanges()) > 0)
	})
}
