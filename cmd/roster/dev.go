package main

import (
	"cmp"
	"context"
	"errors"
	"io"
	"log/slog"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"roster/cmd/internal/connect"
	"roster/cmd/internal/dev"
	"roster/cmd/internal/exit"
	"roster/cmd/internal/mailbox"
	"roster/cmd/internal/nodelist"
	"roster/cmd/internal/view"
	"roster/fsm/topology"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// devZone is the DNS zone of a model.
const devZone = "cluster.example.org"

func devModels() string { return strings.Join(topology.Examples(), ", ") + ", elastic" }

type devFlags struct {
	dev.Session
	model, file, nodes string
	verbose, tasks     bool
}

func newDev(sh *shell) *cobra.Command {
	var f devFlags
	cmd := &cobra.Command{
		Use:   "dev",
		Short: "Run a test cluster on this host",
		Long: `Run a test cluster on this host, so that you can try Roster without mail servers. The members
and the nodes all run in this one process.

1. Run "roster dev". It shows the state of the cluster until you press Ctrl-C.
2. Paste the "export" line that it prints into a second shell with the same TMPDIR.
3. In that shell, try other commands, such as "roster status" or "roster dev kill node-3".

Each node has small built-in mail servers on the loopback address. They share one inbox in
memory, and send no mail to other hosts. To log in, use the name ` + mailbox.User + ` and the
password "` + mailbox.Password + `".

Each member also serves the HTTP API and the metrics, without TLS. The command prints the
address of m1's.

The test cluster reacts faster than a real one, because it uses these times instead of those in
the topology:

- A node is down after ` + dev.Timings.DownAfter.String() + ` without a report.
- A node that is down loses its slots after ` + dev.Timings.ReplaceAfter.String() + `.
- A stand-in leaves ` + dev.Timings.ReturnAfter.String() + ` after the failed node works again.

With --dns-listen, the member m1 answers DNS queries for the zone ` + devZone + `. If you
give your own topology with -f, name the zone there, under the key "dns".

With -o json, the command prints one JSON object each time the state changes.`,
		Example: `  roster dev
  roster dev --model weighted
  roster dev --model elastic
  roster dev -f topology.yaml --nodes 20 --members 5
  roster dev --once -o json`,
		RunE: func(cmd *cobra.Command, _ []string) error { return runDev(cmd.Context(), sh, f) },
	}
	flags := cmd.Flags()
	flags.StringVar(&f.model, "model", "", "use the example topology of this `model`: "+devModels()+" (default service-specific)")
	flags.StringVarP(&f.file, "file", "f", "", "use this topology `file` instead of an example; - reads standard input")
	flags.StringVar(&f.nodes, "nodes", "", "`number` of nodes, or a file that lists them (default: 10 nodes in three regions)")
	flags.BoolVar(&f.tasks, "tasks", false, "add Stalwart's background tasks (housekeeping, indexing and push) to the example topology")
	flags.BoolVar(&f.AllowShortage, "allow-shortage", false, "allow a topology that needs more nodes than there are")
	flags.IntVar(&f.Options.Members, "members", 3, "`number` of members")
	flags.BoolVar(&f.Once, "once", false, "wait until the topology is applied, print the status, and exit")
	flags.DurationVar(&f.Timeout, "settle", 2*time.Minute, "longest `duration` to wait until the topology is applied")
	flags.StringVar(&f.Options.Daemon, "daemon", dev.Separate, "`kind` of daemons: separate (one for each service) or shared (one for all services of a node)")
	flags.StringVar(&f.Options.ChangeMode, "change-mode", "restart", "with --daemon shared: the `mode` in which a daemon adds or removes a service: live (while it runs), overlap (a second process replaces the first) or restart")
	flags.DurationVar(&f.Options.StartDelay, "start-delay", time.Second, "`duration` that each built-in mail server takes to start")
	flags.StringVar(&f.Options.Dir, "dir", "", "`folder` for data (default: a temporary folder)")
	flags.BoolVar(&f.verbose, "verbose", false, "write logs to stderr")
	addDNSFlags(cmd, &f.Options.DNS)
	exclude(cmd, "model", "file")
	exclude(cmd, "tasks", "file")
	cmd.AddCommand(
		newDevControl(sh, "kill ID…", "Stop a node or a member of `roster dev` suddenly, as in a crash", "node-3", "m1"),
		newDevControl(sh, "revive ID…", "Bring back a node or a member that `roster dev kill` stopped", "node-3", "m1"),
		newDevControl(sh, "break NODE…", "Cut a node of `roster dev` off from its mail store, so that it becomes sick", "node-1"),
		newDevControl(sh, "fix NODE…", "Give a node its mail store back after `roster dev break`", "node-1"),
		newDevLoad(sh),
	)
	return cmd
}

func runDev(ctx context.Context, sh *shell, f devFlags) error {
	nodes, err := f.loadNodes(sh.in)
	if err != nil {
		return err
	}
	if f.Source, f.FileName, err = f.topology(sh, nodes); err != nil {
		return err
	}
	if f.Options.Dir != "" {
		err = os.MkdirAll(f.Options.Dir, 0o700)
	} else if f.Options.Dir, err = os.MkdirTemp("", "roster-dev-"); err == nil {
		defer func() { _ = os.RemoveAll(f.Options.Dir) }() // the system cleans its temporary folder
	}
	if err != nil {
		return err
	}
	level := slog.LevelError + 4
	if f.verbose {
		level = slog.LevelDebug
	}
	f.Options.Nodes, f.Options.Version = nodes, buildVersion()
	f.Options.Logger = slog.New(slog.NewTextHandler(sh.err, &slog.HandlerOptions{Level: level}))
	f.Picture, f.Out, f.Notes = sh.format == view.AsTable, sh.out, sh.err
	f.Show = func(s *v1.Status) error { return sh.showStatus(s, true) }
	sh.releaseNotes()
	err = f.Run(ctx)
	if errors.Is(err, dev.ErrNotSettled) {
		return exit.TimedOut(err)
	}
	return err
}

// loadNodes returns the nodes of --nodes. The default are ten example nodes.
func (f devFlags) loadNodes(in io.Reader) ([]*v1.Node, error) {
	if f.nodes == "" {
		return topology.ParseNodes("example nodes", topology.ExampleNodes())
	}
	list, err := readNodes(in, f.nodes)
	if list.Origin == nodelist.Invented {
		for _, n := range list.Nodes {
			n.Claims.Services = nil // they can run what the topology has
		}
	}
	return list.Claimed(), err
}

// topology returns the named file, or a topology of the model. For the default
// nodes, that is the model's example; otherwise it is a preset for the given
// nodes.
func (f devFlags) topology(sh *shell, nodes []*v1.Node) (source []byte, name string, err error) {
	if f.file != "" {
		name, source, err = sh.readSource(f.file)
		return source, name, err
	}
	model := cmp.Or(f.model, "service-specific")
	source, ok := topology.Example(model)
	if model == "elastic" {
		source = dev.Elastic
	} else if !ok {
		return nil, "", exit.Usagef("--model %s is not known: %s", model, devModels())
	}
	if isPreset := slices.Contains(topology.Models(), model); isPreset && (f.nodes != "" || f.tasks) {
		source, err = topology.PresetOptions{Tasks: f.tasks}.Source(model, nodes, false)
	} else if f.tasks {
		return nil, "", exit.Usagef("--tasks needs one of the models %s", strings.Join(topology.Models(), ", "))
	}
	if f.Options.DNS.Listen != "" {
		source = slices.Concat(source, []byte("dns: {zone: "+devZone+", ttl: 2s}\n"))
	}
	return source, model + ".yaml", err
}

// devResults has what each command says about a node or member when it is done.
var devResults = map[string]string{
	"kill":   "%s is killed. To start it again, run `roster dev revive %[1]s`.",
	"revive": "%s runs again.",
	"break":  "%s has lost its mail store. To give it back, run `roster dev fix %[1]s`.",
	"fix":    "%s has its mail store again.",
}

func newDevControl(sh *shell, use, short string, exampleIDs ...string) *cobra.Command {
	verb, _, _ := strings.Cut(use, " ")
	examples := slice.Map(exampleIDs, func(id string) string { return "  roster dev " + verb + " " + id })
	return &cobra.Command{
		Use:     use,
		Short:   short,
		Long:    short + ".\n\nIf several test clusters run, the command uses the one that \"roster status\" shows in the same shell.",
		Example: strings.Join(examples, "\n"),
		Args:    arguments(1, 1000),
		RunE: sh.withLink(func(ctx context.Context, _ *connect.Link, args []string) error {
			ctx, cancel := sh.connect.Long(ctx, time.Minute)
			defer cancel()
			for _, id := range args {
				if err := dev.Ask(ctx, verb, id, sh.connect.Members, sh.connect.ClusterID); err != nil {
					return err
				}
				sh.printProse(devResults[verb], id)
			}
			return nil
		}),
	}
}
