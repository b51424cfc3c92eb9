package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/grpc/codes"

	"roster/cmd/internal/connect"
	"roster/cmd/internal/exit"
	"roster/cmd/internal/nodelist"
	"roster/fsm/placement"
	"roster/fsm/topology"
	"roster/fsm/whatif"
	"roster/internal/consent"
	v1 "roster/proto/roster/v1"
)

// offlineFlags has the flags for a simulated cluster: its nodes, a topology, and
// perhaps an earlier topology. Without --nodes, the command asks a real cluster
// instead.
type offlineFlags struct {
	nodes, file, from string
}

// offlineHelp is the part of the help text that is the same for all commands that answer
// for a real or a simulated cluster.
const offlineHelp = `

By default, the command uses the cluster's nodes and its current topology. To try another
topology, give its file with -f.

To work without a cluster, give both -f and --nodes. The file for --nodes has lines such as
"- {id: node-1, region: a, zone: a1}". It can also be the output of "roster node list" with
-o json or -o yaml.`

// otherTopologyUsage describes -f for commands that otherwise use the current topology.
const otherTopologyUsage = "use this topology `file` instead of the current topology; - reads standard input"

// liveOnly are flags that work only with a real cluster.
var liveOnly = []string{"context", "member", "ca", "cert", "key", "cluster-id", "stale", "revision"}

func (o *offlineFlags) addTo(cmd *cobra.Command, file string) {
	addFileFlag(cmd, &o.file, file)
	cmd.Flags().StringVar(&o.nodes, "nodes", "", "`file` that lists the nodes, or a number of example nodes; the command then contacts no cluster")
	must(cmd.MarkFlagFilename("nodes", "yaml", "yml", "json"))
	o.addFromFlag(cmd)
}

func (o *offlineFlags) addFromFlag(cmd *cobra.Command) {
	cmd.Flags().StringVar(&o.from, "from", "", "with --nodes: assume that the nodes now run the topology in this `file` (default: they run what the file of --nodes shows, if it is the output of \"roster node list\"; otherwise nothing)")
	must(cmd.MarkFlagFilename("from", "yaml", "yml"))
}

// enabled reports whether the command is for a simulated cluster.
func (o *offlineFlags) enabled(cmd *cobra.Command) bool { return cmd.Flags().Changed("nodes") }

// validate returns an error if flags for a real and a simulated cluster are
// mixed.
func (o *offlineFlags) validate(cmd *cobra.Command) error {
	if !o.enabled(cmd) {
		if cmd.Flags().Changed("from") {
			return exit.Usagef("--from needs --nodes\n  fix: add --nodes FILE, or leave out --from")
		}
		return nil
	}
	if live := givenFlags(cmd, liveOnly...); len(live) > 0 {
		return exit.Usagef("with --nodes, the command contacts no cluster, so %s cannot be used\n  fix: leave one out", strings.Join(live, ", "))
	}
	input := 0
	for _, path := range []string{o.nodes, o.file, o.from} {
		if path == "-" {
			input++
		}
	}
	if input > 1 {
		return exit.Usagef("only one file can come from standard input\n  fix: name the others")
	}
	return nil
}

// simulatedCluster is a cluster that was read from files. It serves the topology of --from,
// or nothing.
type simulatedCluster struct {
	*whatif.Cluster
	// wanted is the topology of -f. from is that of --from, or nil.
	wanted, from *v1.TopologyRevision
	lines        topology.LineTable
}

// read reads the files that the flags name.
func (o *offlineFlags) read(sh *shell) (*simulatedCluster, error) {
	if o.file == "" {
		return nil, exit.Usagef("--nodes needs a topology\n  fix: name its file with -f")
	}
	list, err := readNodes(sh.in, o.nodes)
	if err != nil {
		return nil, err
	}
	c := &simulatedCluster{}
	if c.wanted, c.lines, err = sh.readTopology(o.file); err != nil {
		return nil, err
	}
	if c.from, _, err = sh.readTopology(o.from); err != nil {
		return nil, err
	}
	c.Cluster, err = c.assemble(list, time.Now().UTC())
	return c, explainImpossible(err)
}

// assemble returns some nodes as a cluster that has settled on the topology of --from.
func (c *simulatedCluster) assemble(list nodelist.List, now time.Time) (*whatif.Cluster, error) {
	var serves *v1.Topology
	if c.from != nil {
		serves = topology.Effective(c.from.GetTopology())
	}
	if list.Origin != nodelist.Recorded {
		topology.AddTasks(list.Nodes, c.wanted.GetTopology())
		topology.AddTasks(list.Nodes, c.from.GetTopology())
		return whatif.Offline(list.Nodes, serves, now)
	}
	// These nodes keep their states, drains and slots.
	recorded := &whatif.Cluster{Nodes: list.Nodes, Now: now}
	if serves == nil {
		return recorded, nil
	}
	return recorded.Under(serves)
}

// readTopology reads and parses a topology file. Without a path it returns nothing.
func (sh *shell) readTopology(path string) (*v1.TopologyRevision, topology.LineTable, error) {
	name, source, err := sh.readSource(path)
	if path == "" || err != nil {
		return nil, nil, err
	}
	parsed, err := topology.Parse(name, source)
	return &v1.TopologyRevision{Topology: parsed, Source: source}, topology.Lines(name, source), badTopology(name, err)
}

// settled returns the cluster after it has applied the topology of -f. The topology of
// --from decides which nodes keep their slots.
func (c *simulatedCluster) settled() (*whatif.Cluster, error) {
	after, err := c.Under(c.wanted.GetTopology())
	return after, explainImpossible(err)
}

// queryOrSimulate gets the answer from the cluster, or calculates it for a simulated
// one. live gets the name and the content of the file of -f.
func queryOrSimulate[Response any](sh *shell, cmd *cobra.Command, input *offlineFlags,
	live func(ctx context.Context, link *connect.Link, name string, source []byte) (Response, error),
	simulated func(*simulatedCluster) (Response, error),
) (response Response, err error) {
	if err := input.validate(cmd); err != nil {
		return response, err
	}
	if input.enabled(cmd) {
		c, err := input.read(sh)
		if err != nil {
			return response, err
		}
		return simulated(c)
	}
	link, err := sh.connect.Open()
	if err != nil {
		return response, err
	}
	defer link.Close()
	defer sh.sayIfStale(cmd, link)
	name, source, err := sh.readSource(input.file)
	if err != nil {
		return response, err
	}
	return live(cmd.Context(), link, name, source)
}

// explainImpossible adds a fix to the error of a topology that no nodes could fill.
// Errors about rules that contradict each other get the reason that members have for them.
func explainImpossible(err error) error {
	if errors.Is(err, placement.ErrImpossible) {
		err = fmt.Errorf("%w\n  fix: change the topology; no number of nodes helps", err)
	}
	if whatif.Contradicts(err) {
		return exit.Because(codes.FailedPrecondition, &v1.Reason{Code: consent.Impossible}, err)
	}
	return err
}

// readNodes reads the value of --nodes. It is a number of example nodes in
// three regions, a file that lists nodes, or - for stdin.
func readNodes(in io.Reader, value string) (nodelist.List, error) {
	if n, err := strconv.ParseInt(value, 10, 64); err == nil || errors.Is(err, strconv.ErrRange) {
		if err != nil || n < 1 || n > topology.MaxSampleNodes {
			return nodelist.List{}, exit.Usagef("--nodes %s is out of range: 1 to %d nodes, or a file that lists them", value, topology.MaxSampleNodes)
		}
		return nodelist.List{Nodes: topology.SampleNodes(int(n)), Origin: nodelist.Invented}, nil
	}
	if value == "-" {
		return nodelist.Read("stdin", in)
	}
	file, err := os.Open(value)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		neither := fmt.Errorf("--nodes %s is neither a number nor a file that is there\n  fix: write a number, as --nodes 10, or a file that lists nodes, as `- {id: node-1, region: a}`", value)
		return nodelist.List{}, exit.Reworded(err, neither, nil)
	case err != nil:
		return nodelist.List{}, fmt.Errorf("read the nodes: %w", err)
	}
	defer file.Close()
	return nodelist.Read(value, file)
}
