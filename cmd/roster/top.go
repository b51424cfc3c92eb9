package main

import (
	"context"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/durationpb"

	"roster/cmd/internal/connect"
	"roster/cmd/internal/exit"
	"roster/cmd/internal/screen"
	"roster/cmd/internal/view"
	"roster/cmd/internal/word"
	"roster/internal/load/metric"
	v1 "roster/proto/roster/v1"
)

// csvFormat is the output format that only `roster top` has.
const csvFormat view.Format = "csv"

func newTop(sh *shell) *cobra.Command {
	var since string
	chart := view.Chart{Length: time.Hour}
	cmd := &cobra.Command{
		Use:   "top",
		Short: "Show the load of services, pools and nodes",
		Long: `Show the load of services, pools and nodes, with charts of up to one hour. On a terminal, the
command updates the tables until you press q. Otherwise it prints them once.

The figures include only services that are ready. "-" means that a figure is unknown. Pools
with the key "scale" grow and shrink with their load, and have these columns:

    TARGET        the load that one node with capacity 100 should have
    PER NODE      the load that such a node has on average
    FULLEST NODE  a node whose load is above both TARGET and PER NODE

The column SHARE appears if the sessions of a service are spread unevenly. It shows how many
sessions each node should have.

With -o csv, the command prints the history of each service's total load.
"roster simulate --load" can read that file. To get the history in JSON or YAML, add --since.
The leader keeps at most 24 hours of history, and a new leader begins with none.`,
		Example: `  roster top
  roster top --since 24h -o csv > load.csv`,
	}
	cmd.Flags().StringVar(&since, "since", "1h", "begin the history at this `time`: 8h for 8 hours ago, or 2026-05-04T03:00:00Z")
	cmd.Flags().StringVar(&chart.Metric, "metric", "", "draw this `metric` in the charts (default: sessions, or the metric of a pool's scale)")
	addFormatFlag(cmd, cmd.Flags(), &sh.format, append(view.Formats(), string(csvFormat)))
	offer(cmd, "metric", metric.Builtin()...)

	checkFirst(cmd, func() error {
		now := time.Now()
		from, err := pastTime("--since", since, now)
		if err != nil {
			return err
		}
		if chart.Length = now.Sub(from.AsTime()); from == nil || chart.Length <= 0 {
			return exit.Usagef("--since must be in the past, not %q\n  fix: write 8h for 8 hours ago", since)
		}
		if message, fix := metric.Check(chart.Metric); chart.Metric != "" && !metric.IsBuiltin(chart.Metric) && message != "" {
			return exit.Usagef("--metric: %s\n  fix: %s", message, fix)
		}
		return nil
	})
	return sh.linkCommand(cmd, func(ctx context.Context, link *connect.Link, _ []string) error {
		if live := screen.New(sh.out); sh.format == view.AsTable && live.InPlace() {
			return sh.watchLoad(ctx, link, live, chart)
		}
		if sh.format == view.AsTable {
			load, err := sh.chartLoad(ctx, link, chart)
			if err != nil {
				return err
			}
			return sh.print(load, func(look view.Look) string { return view.Top(look, load, chart) })
		}
		return sh.exportLoad(ctx, link, chart.Length, cmd.Flags().Changed("since"))
	})
}

// exportLoad prints the load as CSV, JSON or YAML.
func (sh *shell) exportLoad(ctx context.Context, link *connect.Link, length time.Duration, withHistory bool) error {
	request := &v1.ListLoadRequest{Nodes: sh.format != csvFormat}
	if sh.format == csvFormat || withHistory {
		request.HistoryDuration = durationpb.New(length)
	}
	load, err := sh.load(ctx, link, request)
	if err != nil {
		return err
	}
	if start := load.GetHistoryStartTime(); request.GetHistoryDuration() != nil &&
		load.GetTime().AsTime().Sub(start.AsTime()) < length-time.Minute {
		sh.printProse("The history is shorter than you asked for: it begins at %s. The leader keeps at most 24 hours, and only since its election.", word.Time(start))
	}
	if sh.format == csvFormat {
		return view.LoadCSV(sh.out, load)
	}
	return sh.printData(load)
}

// chartLoad reads no more values than the charts need. If the history is much shorter than the
// chart, it reads again with finer steps. The size of each pool is the wanted one.
func (sh *shell) chartLoad(ctx context.Context, link *connect.Link, chart view.Chart) (*v1.Load, error) {
	read := func(drawn view.Chart) (*v1.Load, error) {
		step := min(max(drawn.Length/60, time.Second), time.Hour)
		return sh.load(ctx, link, &v1.ListLoadRequest{Nodes: true, HistoryDuration: durationpb.New(chart.Length), StepDuration: durationpb.New(step)})
	}
	load, err := read(chart)
	if fitted := chart.Fit(load); err == nil && fitted.Length < chart.Length/3 {
		load, err = read(fitted)
	}
	if err != nil {
		return nil, err
	}
	status, err := sh.status(ctx, link, true)
	return view.WithWantedSizes(load, status), err
}

func (sh *shell) load(ctx context.Context, link *connect.Link, request *v1.ListLoadRequest) (*v1.Load, error) {
	response, err := list(ctx, sh, v1.NewLoadServiceClient(link).ListLoad, request)
	return response.GetLoad(), err
}
