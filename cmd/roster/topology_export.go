package main

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"roster/cmd/internal/connect"
	"roster/cmd/internal/exit"
	"roster/cmd/internal/mermaid"
	"roster/cmd/internal/view"
	"roster/fsm/topology"
	v1 "roster/proto/roster/v1"
)

// exportData has the data for an export: the topology file, and the services of
// each node.
type exportData struct {
	name   string
	source []byte
	nodes  []*v1.NodeStatus
}

func newTopologyExport(sh *shell) *cobra.Command {
	var input offlineFlags
	form, by := view.AsYAML, mermaid.Role
	cmd := &cobra.Command{
		Use:   "export [-o yaml|mermaid] [-f FILE --nodes FILE]",
		Short: "Print the topology as a file or as a diagram",
		Long: `Print the current topology as YAML, or with -o mermaid as a Mermaid diagram. The diagram shows
which nodes should run which services. If many nodes have the same services, they share one
box.

To work without a cluster, give the topology with -f, and the nodes with --nodes.`,
		Example: `  roster topology export -o mermaid --by region > cluster.mmd
  roster topology export -o mermaid --nodes nodes.yaml -f mail.yaml`,
	}
	input.addTo(cmd, "with --nodes: the topology `file`; - reads standard input")
	addFormatFlag(cmd, cmd.Flags(), &form, []string{"yaml", "mermaid"})
	groups := []string{string(mermaid.Role), string(mermaid.Region)}
	cmd.Flags().Var(choice{(*string)(&by), groups}, "by", "how to `group` the nodes of a diagram: role (by pool) or region")
	offer(cmd, "by", groups...)
	var stale bool
	addStaleFlag(cmd, &stale)

	live := func(ctx context.Context, link *connect.Link, _ string, _ []byte) (*exportData, error) {
		return exportLive(ctx, sh, link, stale)
	}
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		switch {
		case !input.enabled(cmd) && input.file != "":
			return exit.Usagef("-f needs --nodes\n  fix: add --nodes FILE, or leave out -f to export the current topology")
		case form == "yaml" && cmd.Flags().Changed("by"):
			return exit.Usagef("--by is for drawings: add -o mermaid, or leave it out")
		}
		what, err := queryOrSimulate(sh, cmd, &input, live, (*simulatedCluster).export)
		if err != nil {
			return err
		}
		text := string(what.source)
		if form == "mermaid" {
			text = mermaid.Draw(what.name, what.nodes, by)
		}
		if !strings.HasSuffix(text, "\n") {
			text += "\n"
		}
		if _, err := fmt.Fprint(sh.out, text); err != nil {
			return fmt.Errorf("write the topology: %w", err)
		}
		return nil
	}
	return cmd
}

// exportLive returns the current topology and the services that each node
// should serve.
func exportLive(ctx context.Context, sh *shell, link *connect.Link, stale bool) (*exportData, error) {
	current, err := call(ctx, sh, v1.NewTopologyServiceClient(link).GetTopology, &v1.GetTopologyRequest{Stale: stale})
	if err != nil {
		return nil, err
	}
	s, err := sh.status(ctx, link, stale)
	if err != nil {
		return nil, err
	}
	return &exportData{name: s.GetTopology().GetName(), source: current.GetRevision().GetSource(), nodes: s.GetNodes()}, nil
}

// export returns the topology of a file and the services that each node would
// serve.
func (c *simulatedCluster) export() (*exportData, error) {
	after, err := c.settled()
	if err != nil {
		return nil, err
	}
	what := &exportData{name: c.wanted.GetTopology().GetName(), source: topology.Format(c.wanted.GetTopology())}
	for _, n := range after.Nodes {
		line := &v1.NodeStatus{Id: n.GetId(), Region: n.GetRegion(), Zone: n.GetZone(), State: n.GetState()}
		for _, a := range n.GetAssignments() {
			if a.GetWanted() != v1.Wanted_WANTED_SERVING {
				continue
			}
			line.Services = append(line.Services, a.GetService())
			if a.GetStandIn() {
				line.StandIns = append(line.StandIns, a.GetService())
			} else if !slices.Contains(line.Pools, a.GetPool()) {
				line.Pools = append(line.Pools, a.GetPool())
			}
		}
		slices.Sort(line.Services)
		slices.Sort(line.Pools)
		what.nodes = append(what.nodes, line)
	}
	return what, nil
}
