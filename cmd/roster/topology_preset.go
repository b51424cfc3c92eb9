package main

import (
	"fmt"
	"slices"

	"github.com/spf13/cobra"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"roster/cmd/internal/exit"
	"roster/cmd/internal/nodelist"
	"roster/cmd/internal/view"
	"roster/fsm/planner"
	"roster/fsm/topology"
	"roster/proto/english"
	v1 "roster/proto/roster/v1"
)

func newTopologyPreset(sh *shell) *cobra.Command {
	var input offlineFlags
	var with topology.PresetOptions
	cmd := &cobra.Command{
		Use:   "preset MODEL [--nodes FILE|NUMBER]",
		Short: "Print the topology of a model for your nodes",
		Long: `Print the topology of a model for your nodes. MODEL is one of these:

    unified           every node runs all services
    service-specific  every node runs one service
    weighted          pools with a higher expected load get more nodes
    paired            nodes run related services together, such as imap and jmap
    geographic        each region has its own pools

"roster topology compare" helps you to choose a model.

By default, the command uses the cluster's nodes, with their regions and the services that they
can run. If no node can run a service, the topology leaves that service out. It keeps all other
services and keys of the cluster's topology.

To work without a cluster, give --nodes with a file, such as the output of
"roster node list -o json". Or give --nodes with a number: the command then assumes nodes in
three regions, which can run all services.`,
		Example: `  roster topology preset paired > mail.yaml
  roster topology preset weighted --nodes 10 > mail.yaml
  roster topology preset geographic --nodes nodes.yaml`,
		Args:      arguments(1, 1),
		ValidArgs: topology.Models(),
	}
	addPresetFlags(cmd, &input, &with)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if err := input.validate(cmd); err != nil {
			return err
		}
		if err := checkModel(args[0]); err != nil {
			return err
		}
		on, current, err := presetInput(sh, cmd, &input)
		if err != nil {
			return err
		}
		warnOfUnusable(sh, on.Nodes)
		with.Current = current
		with, on.Nodes = planner.ForPresets(with, on.Nodes)
		source, err := with.Source(args[0], on.Nodes, on.Origin == nodelist.Invented)
		if err != nil {
			return err
		}
		if sh.format == view.AsJSON {
			top, err := with.Preset(args[0], on.Nodes)
			if err != nil {
				return err
			}
			return view.Print(sh.out, view.AsJSON, top, nil)
		}
		if _, err := sh.out.Write(source); err != nil {
			return fmt.Errorf("write the topology: %w", err)
		}
		return nil
	}
	return cmd
}

// addPresetFlags adds the flags that say for which nodes a preset is written, and what it gets.
func addPresetFlags(cmd *cobra.Command, input *offlineFlags, with *topology.PresetOptions) {
	cmd.Flags().StringVar(&input.nodes, "nodes", "", "`file` that lists the nodes, or a number of nodes (default: the nodes of the cluster)")
	cmd.Flags().BoolVar(&with.Submission, "submission", false, "add submission to the pools that have smtp-outbound")
	cmd.Flags().BoolVar(&with.Tasks, "tasks", false, "add pools for Stalwart's background tasks: housekeeping, indexing and push")
	cmd.Flags().BoolVar(&with.RebalanceSessions, "rebalance-sessions", false, "let Roster end idle imap sessions on busy nodes, so that their clients move to other nodes")
	input.addFromFlag(cmd)
	must(cmd.MarkFlagFilename("nodes", "yaml", "yml", "json"))
}

// checkModel returns an error if no model has this name.
func checkModel(name string) error {
	if slices.Contains(topology.Models(), name) {
		return nil
	}
	_, err := topology.Preset(name, nil)
	return exit.Usage(err)
}

// withoutNodesFlag adds to an error of the cluster that --nodes needs none.
func withoutNodesFlag(err error) error {
	return fmt.Errorf("%w\n  --nodes is missing, so the command asked the cluster. "+
		"To do without one, add a number, such as --nodes 10, or a file that lists the nodes", err)
}

// presetInput returns the nodes of --nodes and the topology of --from, or else those of the cluster.
// The topology may be nil.
func presetInput(sh *shell, cmd *cobra.Command, input *offlineFlags) (nodelist.List, *v1.Topology, error) {
	if input.enabled(cmd) {
		listed, err := readNodes(sh.in, input.nodes)
		if err != nil {
			return nodelist.List{}, nil, err
		}
		from, _, err := sh.readTopology(input.from)
		return listed, from.GetTopology(), err
	}
	link, err := sh.connect.Open()
	if err != nil {
		return nodelist.List{}, nil, withoutNodesFlag(err)
	}
	defer link.Close()
	listed, err := list(cmd.Context(), sh, v1.NewNodeServiceClient(link).ListNodes, &v1.ListNodesRequest{})
	if err == nil && len(listed.GetNodes()) == 0 {
		err = exit.NotFoundf("no node has registered yet")
	}
	if err != nil {
		return nodelist.List{}, nil, withoutNodesFlag(err)
	}
	current, err := call(cmd.Context(), sh, v1.NewTopologyServiceClient(link).GetTopology, &v1.GetTopologyRequest{})
	if err != nil && status.Code(err) != codes.NotFound {
		return nodelist.List{}, nil, err
	}
	return nodelist.List{Nodes: listed.GetNodes(), Origin: nodelist.Recorded}, current.GetRevision().GetTopology(), nil
}

// warnOfUnusable names the nodes that a preset counts although they would get no services now.
func warnOfUnusable(sh *shell, nodes []*v1.Node) {
	var unusable []string
	for _, n := range nodes {
		if n.GetState() == v1.NodeState_NODE_STATE_DOWN || n.GetSettings().GetDrain() != nil || n.GetSettings().GetCordoned() {
			unusable = append(unusable, n.GetId())
		}
	}
	if len(unusable) > 0 {
		say(sh.noteStream(), "Warning: the preset also counts nodes that are down, drained or cordoned: %s.", english.And(unusable))
	}
}
