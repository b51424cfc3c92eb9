package main

import (
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"roster/cmd/internal/output"
	"roster/fsm/topology"
)

func newTopologyPreset(sh *shell) *cobra.Command {
	var input offlineFlags
	var with topology.PresetOptions
	cmd := &cobra.Command{
		Use:   "preset MODEL --nodes FILE|NUMBER",
		Short: "Print a first topology for your nodes",
		Long: `Print a first topology for your nodes. MODEL is one of these:

    unified           every node runs all services
    service-specific  every node runs one service
    weighted          pools with a higher expected load get more nodes
    paired            nodes run related services together, such as imap and jmap
    geographic        each region has its own pools

With a number of nodes, the command assumes that they are in three regions, and that each
can run all services. With a file, it uses the regions and services in the file.`,
		Example: `  roster topology preset weighted --nodes 10 > mail.yaml
  roster topology preset geographic --nodes nodes.yaml`,
		Args:      arguments(1, 1),
		ValidArgs: topology.Models(),
	}
	cmd.Flags().StringVar(&input.nodes, "nodes", "", "`file` that lists the nodes, or a number of nodes")
	cmd.Flags().BoolVar(&with.Submission, "submission", false, "add submission to the pools that have smtp-outbound")
	cmd.Flags().BoolVar(&with.Tasks, "tasks", false, "add shared pools for housekeeping, indexing and push")
	cmd.Flags().BoolVar(&with.RebalanceSessions, "rebalance-sessions", false, "let Roster end quiet sessions of imap to even them out")
	must(cmd.MarkFlagFilename("nodes", "yaml", "yml"))
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if !input.enabled(cmd) {
			return errors.New("--nodes is missing\n  fix: add a number, such as --nodes 10, or a file that lists the nodes")
		}
		if err := input.validate(cmd); err != nil {
			return err
		}
		if !slices.Contains(topology.Models(), args[0]) {
			_, err := topology.Preset(args[0], nil)
			return err
		}
		on, generated, err := readNodes(sh.in, input.nodes)
		if err != nil {
			return err
		}
		source, err := with.Source(args[0], on, generated)
		if err != nil {
			return err
		}
		if sh.format == output.JSON {
			top, err := with.Preset(args[0], on)
			if err != nil {
				return err
			}
			return output.Print(sh.out, output.JSON, top, nil)
		}
		if _, err := sh.out.Write(source); err != nil {
			return fmt.Errorf("write the topology: %w", err)
		}
		return nil
	}
	return cmd
}
