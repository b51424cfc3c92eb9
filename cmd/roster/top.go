package main

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/durationpb"

	"roster/cmd/internal/connect"
	"roster/cmd/internal/exit"
	"roster/cmd/internal/output"
	"roster/cmd/internal/screen"
	"roster/cmd/internal/view"
	"roster/cmd/internal/word"
	"roster/internal/metric"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
)

// topInterval is the pause between two reads of the live table.
const topInterval = 2 * time.Second

// csvFormat is the output format that only `roster top` has.
const csvFormat output.Format = "csv"

func newTop(sh *shell) *cobra.Command {
	var since string
	chart := view.Chart{Length: time.Hour}
	cmd := &cobra.Command{
		Use:   "top",
		Short: "Show the load of services, pools and nodes",
		Long: `Show the load of services, pools and nodes, with a chart of the last hour. A pool with
"scale" has its target beside its load. Only ready services count, and "-" means unknown.

On a terminal, the tables are updated until you press Ctrl-C. Otherwise they are printed once.

With -o csv, the command prints the history of each service, as the total over all nodes.
"roster simulate --load" reads that file. The leader keeps at most 24 hours, and a new leader
begins a new history. With -o json or yaml, --since adds the history.`,
		Example: `  roster top
  roster top --since 24h -o csv > load.csv`,
	}
	cmd.Flags().StringVar(&since, "since", "1h", "begin the history at this `time`: 8h for 8 hours ago, or 2026-05-04T03:00:00Z")
	cmd.Flags().StringVar(&chart.Metric, "metric", "", "draw this `metric` in the charts (default: sessions, or the metric of a pool's scale)")
	addFormatFlag(cmd, cmd.Flags(), &sh.format, append(output.Formats(), string(csvFormat)))
	offer(cmd, "metric", metric.Builtin()...)

	checkFirst(cmd, func() error {
		now := time.Now()
		from, err := pastTime("--since", since, now)
		if err != nil {
			return err
		}
		if chart.Length = now.Sub(from.AsTime()); from == nil || chart.Length <= 0 {
			return fmt.Errorf("--since must be in the past, not %q\n  fix: write 8h for 8 hours ago", since)
		}
		if message, fix := metric.Check(chart.Metric); chart.Metric != "" && !metric.IsBuiltin(chart.Metric) && message != "" {
			return fmt.Errorf("--metric: %s\n  fix: %s", message, fix)
		}
		return nil
	})
	return sh.linkCommand(cmd, func(ctx context.Context, link *connect.Link, _ []string) error {
		if live := screen.New(sh.out); sh.format == output.Table && live.InPlace() {
			return sh.watchLoad(ctx, link, live, chart)
		}
		request := &v1.ListLoadRequest{Nodes: sh.format != csvFormat}
		switch {
		case sh.format == output.Table:
			request = chartRequest(chart)
		case sh.format == csvFormat, cmd.Flags().Changed("since"):
			request.HistoryDuration = durationpb.New(chart.Length)
		}
		load, err := sh.load(ctx, link, request)
		if err != nil {
			return err
		}
		if start := load.GetHistoryStartTime(); sh.format != output.Table && request.GetHistoryDuration() != nil &&
			load.GetTime().AsTime().Sub(start.AsTime()) < chart.Length-time.Minute {
			sh.printLine("The history is shorter than you asked for: it begins at %s. The leader keeps at most 24 hours, and only since its election.", word.Time(start))
		}
		if sh.format == csvFormat {
			return view.LoadCSV(sh.out, load)
		}
		return sh.print(load, func(look view.Look) string { return view.Top(look, load, chart) })
	})
}

// chartRequest asks for no more values than the charts need.
func chartRequest(chart view.Chart) *v1.ListLoadRequest {
	step := min(max(chart.Length/60, time.Second), time.Hour)
	return &v1.ListLoadRequest{Nodes: true, HistoryDuration: durationpb.New(chart.Length), StepDuration: durationpb.New(step)}
}

func (sh *shell) load(ctx context.Context, link *connect.Link, request *v1.ListLoadRequest) (*v1.Load, error) {
	response, err := list(ctx, sh, v1.NewLoadServiceClient(link).ListLoad, request)
	return response.GetLoad(), explainUnsupported(err)
}

// watchLoad shows the load until ctx ends. After the first answer, an error is only shown, since
// an election must not end the command.
func (sh *shell) watchLoad(ctx context.Context, link *connect.Link, live *screen.Screen, chart view.Chart) error {
	ctx, cancel := sh.connect.Long(ctx, 0)
	defer cancel()
	defer func() { _ = live.Close() }() // this only restores the cursor
	var last *v1.Load
	for wait := time.Duration(0); pause.For(ctx, wait); {
		began := time.Now()
		load, err := sh.load(ctx, link, chartRequest(chart))
		look := lookOf(sh.out)
		head := sh.clusterLine(look)
		switch {
		case ctx.Err() != nil:
			return watchResult(ctx.Err())
		case err == nil:
			last = load
		case last == nil:
			return err
		default:
			head += look.Paint.Bad("These figures are old: "+strings.Join(strings.Fields(exit.Sentence(err)), " ")) + "\n"
		}
		if look.Lines > 0 {
			look.Lines = max(1, look.Lines-strings.Count(head, "\n"))
		}
		if err := live.Show(head + view.Top(look, last, chart)); err != nil {
			return err
		}
		wait = max(topInterval, 10*time.Since(began)) // the answer of a large cluster is expensive
	}
	return watchResult(ctx.Err())
}
