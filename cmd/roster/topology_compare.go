package main

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"roster/cmd/internal/exit"
	"roster/cmd/internal/nodelist"
	"roster/cmd/internal/screen"
	"roster/cmd/internal/view"
	"roster/fsm/planner"
	"roster/fsm/topology"
	v1 "roster/proto/roster/v1"
)

func newTopologyCompare(sh *shell) *cobra.Command {
	var input offlineFlags
	var with topology.PresetOptions
	var load string
	request := &v1.CompareModelsRequest{}
	cmd := &cobra.Command{
		Use:   "compare [MODEL] [--nodes FILE|NUMBER] [--load FILE]",
		Short: "Compare the five models for your nodes",
		Long: `Compare the five models for your nodes. A model is a way to divide the services among the
nodes; "roster topology preset --help" lists them. The command changes nothing. For each model,
it shows:

- whether the model fits your nodes
- how many nodes each service gets
- which single failures interrupt a service
- the moves that a change to this model needs
- the sessions and connections of the busiest node, if the load is known

With MODEL, the command also lists the failures for that model, and prints the commands that
apply it.

By default, the command uses the cluster's nodes and their current load. To work without a
cluster, give --nodes with a file, such as the output of "roster node list -o json". Or give
--nodes with a number: the command then assumes nodes in three regions, which can run all
services.

With --load, the command takes the highest load of each service from a file.
"roster simulate --help" describes that file.`,
		Example: `  roster topology compare
  roster topology compare paired
  roster topology compare --nodes 10 --load week.csv
  roster topology compare --nodes nodes.yaml --from mail.yaml -o json`,
		Args:      arguments(0, 1),
		ValidArgs: topology.Models(),
	}
	addPresetFlags(cmd, &input, &with)
	cmd.Flags().StringVar(&load, "load", "", "CSV or JSON `file` with recorded load; - reads standard input (default: the cluster's current load)")
	must(cmd.MarkFlagFilename("load", "csv", "json"))
	addStaleFlag(cmd, &request.Stale)

	cmd.RunE = func(cmd *cobra.Command, args []string) (err error) {
		if err := input.validate(cmd); err != nil {
			return err
		}
		choice := view.Choice{PresetFlags: flagsAsTyped(cmd, presetFlags...), Live: !input.enabled(cmd), ClusterFlags: flagsAsTyped(cmd, clusterFlags...)}
		if len(args) > 0 {
			choice.Model = args[0]
			if err := checkModel(choice.Model); err != nil {
				return err
			}
		}
		request.Submission, request.Tasks, request.RebalanceSessions = with.Submission, with.Tasks, with.RebalanceSessions
		if choice.LoadFromFile = cmd.Flags().Changed("load"); choice.LoadFromFile {
			if load == "-" && (input.nodes == "-" || input.from == "-") {
				return exit.Usagef("only one file can come from standard input\n  fix: name the others")
			}
			if request.Load, err = readPeaks(cmd.Context(), sh, load); err != nil {
				return err
			}
		}
		var response *v1.CompareModelsResponse
		if choice.Live {
			response, err = compareLive(sh, cmd, request)
		} else {
			response, err = compareOffline(cmd.Context(), sh, &input, with, request)
		}
		if err != nil {
			return err
		}
		return sh.print(response, func(look view.Look) string { return view.Models(look, response, choice) })
	}
	return cmd
}

// The commands that a comparison ends with repeat these flags, if they were given.
var (
	presetFlags  = []string{"nodes", "from", "submission", "tasks", "rebalance-sessions"}
	clusterFlags = []string{"context", "member", "ca", "cert", "key", "cluster-id"}
)

// flagsAsTyped returns those of some flags that were given, as words for a shell.
func flagsAsTyped(cmd *cobra.Command, names ...string) (words []string) {
	for _, name := range names {
		if !cmd.Flags().Changed(name) {
			continue
		}
		value := cmd.Flag(name).Value
		if list, isList := value.(interface{ GetSlice() []string }); isList {
			words = append(words, "--"+name, shellWord(strings.Join(list.GetSlice(), ",")))
		} else if value.Type() != "bool" {
			words = append(words, "--"+name, shellWord(value.String()))
		} else if value.String() == "true" {
			words = append(words, "--"+name)
		}
	}
	return words
}

// compareLive asks a member.
func compareLive(sh *shell, cmd *cobra.Command, request *v1.CompareModelsRequest) (*v1.CompareModelsResponse, error) {
	link, err := sh.connect.Open()
	if err != nil {
		return nil, withoutNodesFlag(err)
	}
	defer link.Close()
	defer sh.sayIfStale(cmd, link)
	progress := screen.StartProgress(sh.err, "waiting for a member to compare the models")
	defer progress.Close()
	return callLong(cmd.Context(), sh, v1.NewModelServiceClient(link).CompareModels, request)
}

// compareOffline compares the models for the nodes of --nodes, which serve the topology of --from.
func compareOffline(ctx context.Context, sh *shell, input *offlineFlags, with topology.PresetOptions, request *v1.CompareModelsRequest) (*v1.CompareModelsResponse, error) {
	list, err := readNodes(sh.in, input.nodes)
	if err != nil {
		return nil, err
	}
	c := &simulatedCluster{wanted: anyPreset(with, list)}
	if c.from, _, err = sh.readTopology(input.from); err != nil {
		return nil, err
	}
	if c.Cluster, err = c.assemble(list, time.Now().UTC()); err != nil {
		return nil, explainImpossible(err)
	}
	c.Written = c.from.GetTopology()
	c.warnWithoutFrom(sh)
	progress := screen.StartProgress(sh.err, "comparing the models")
	defer progress.Close()
	response, err := planner.CompareModels(c.Cluster, request, nil, func() bool { return ctx.Err() != nil })
	return response, errors.Join(err, ctx.Err())
}

// anyPreset returns one of the presets for some nodes, or nil. Written nodes can run the tasks of the
// wanted topology, and all presets have the same tasks.
func anyPreset(with topology.PresetOptions, list nodelist.List) *v1.TopologyRevision {
	for _, model := range topology.Models() {
		if preset, err := with.Preset(model, list.Nodes); err == nil {
			return &v1.TopologyRevision{Topology: preset}
		}
	}
	return nil
}
