package main

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"roster/cmd/internal/connect"
	"roster/cmd/internal/exit"
	"roster/cmd/internal/screen"
	"roster/cmd/internal/view"
	"roster/fsm/whatif"
	"roster/internal/load/loadfile"
	filev1 "roster/proto/roster/file/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/leader/replay"
)

// failKinds are the valid prefixes of a loss.
var failKinds = []string{"node:", "zone:", "region:", "member:"}

func newSimulate(sh *shell) *cobra.Command {
	var input offlineFlags
	var wide bool
	var load string
	request := &v1.SimulateRequest{}
	cmd := &cobra.Command{
		Use:   "simulate {--fail WHAT[,WHAT…] | --load FILE} [-f FILE] [--nodes FILE]",
		Short: "Show what Roster would do after a failure, or under a recorded load",
		Long: `Show what Roster would do after a failure, or under a recorded load. The command changes
nothing.

With --fail, name the nodes, zones, regions or members that fail at the same time. The answer
shows:

1. which services are still ready immediately after the failure
2. what Roster then starts and stops
3. which services are ready in the end

With --load, the command shows how pools with the key "scale" would grow and shrink under a
recorded load. This also needs --nodes and -f. To record the load, run
"roster top --since 24h -o csv". Or export this query from Grafana as CSV, or from Prometheus'
query_range as JSON:

    ` + loadfile.Query + offlineHelp,
		Example: `  roster simulate --fail node-3,zone:a1
  roster simulate --fail region:b --return
  roster simulate --fail member:m2 --fail node:node-3
  roster simulate --fail node-3 --nodes nodes.yaml -f mail.yaml
  roster simulate --load week.csv --nodes 10 -f mail.yaml`,
	}
	input.addTo(cmd, otherTopologyUsage)
	cmd.Flags().StringSliceVar(&request.Fail, "fail", nil, "`what` fails: NODE, zone:NAME or zone:REGION/NAME, region:NAME or member:NAME; separate several with commas")
	must(cmd.RegisterFlagCompletionFunc("fail", sh.completeFail))
	cmd.Flags().BoolVar(&request.WithReturn, "return", false, "also show what Roster does when everything works again")
	cmd.Flags().StringVar(&load, "load", "", "CSV or JSON `file` with recorded load to replay; - reads standard input")
	must(cmd.MarkFlagFilename("load", "csv", "json"))
	addWideFlag(cmd, &wide)
	addStaleFlag(cmd, &request.Stale)

	live := func(ctx context.Context, link *connect.Link, name string, source []byte) (*v1.SimulateResponse, error) {
		request.FileName, request.Source = name, source
		return callLong(ctx, sh, v1.NewWhatIfServiceClient(link).Simulate, request)
	}
	simulated := func(before *simulatedCluster) (*v1.SimulateResponse, error) {
		c, err := before.settled()
		if err != nil {
			return nil, err
		}
		return c.Simulate(request.GetFail(), request.GetWithReturn())
	}
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if cmd.Flags().Changed("load") {
			return replayLoad(sh, cmd, &input, load, wide)
		}
		if err := checkFail(request.GetFail()); err != nil {
			return err
		}
		response, err := queryOrSimulate(sh, cmd, &input, live, simulated)
		if err != nil {
			return err
		}
		return sh.print(response, func(look view.Look) string { return view.Simulate(look, response, wide) })
	}
	return cmd
}

// checkFail checks the syntax of losses before any call is made.
func checkFail(fail []string) error {
	if len(fail) == 0 {
		return exit.Usagef("--fail is missing\n  fix: say what fails, such as --fail node-3,zone:a1")
	}
	for _, what := range fail {
		kind, name, found := strings.Cut(what, ":")
		switch {
		case what == "":
			return exit.Usagef("--fail has an empty loss: write NODE, node:NODE, zone:ZONE, region:REGION or member:MEMBER, with commas between")
		case found && name == "":
			return exit.Usagef("--fail %s names nothing: write it as %s:NAME", what, kind)
		case found && !slices.Contains(failKinds, kind+":"):
			return exit.Usagef("--fail %s: a loss is a node, zone, region or member, not a %s\n  fix: write NODE, node:NODE, zone:ZONE, region:REGION or member:MEMBER", what, kind)
		}
	}
	return nil
}

// largeLoad is the size from which a file of load decides how much memory the command takes.
const largeLoad = 8 << 20

// replayLoad runs `roster simulate --load`.
func replayLoad(sh *shell, cmd *cobra.Command, input *offlineFlags, path string, wide bool) error {
	switch other := givenFlags(cmd, "fail", "return"); {
	case len(other) > 0:
		return exit.Usagef("--load replays a cluster in which nothing fails, so %s cannot be used\n  fix: leave one out", strings.Join(other, ", "))
	case !input.enabled(cmd):
		return exit.Usagef("--load needs --nodes and -f\n  fix: add --nodes with a file or a number, and -f with the topology")
	case path == "-" && (input.file == "-" || input.nodes == "-" || input.from == "-"):
		return exit.Usagef("only one file can come from standard input\n  fix: name the others")
	}
	if err := input.validate(cmd); err != nil {
		return err
	}
	before, err := input.read(sh)
	if err != nil {
		return err
	}
	name, source, err := readLoad(cmd.Context(), sh, path)
	if err != nil {
		return err
	}
	if len(source) > largeLoad { // the file and its samples have no pointers, so collecting often costs little
		defer debug.SetGCPercent(debug.SetGCPercent(20))
	}
	progress := screen.StartProgress(sh.err, "reading "+name)
	result, err := replayFile(cmd, before, name, source, progress)
	progress.Close()
	if err != nil {
		return err
	}
	return sh.print(&filev1.ReplayResult{Replay: result}, func(look view.Look) string { return view.Replay(look, result, wide) })
}

// readLoad returns when ctx ends, also if a pipe is silent. Such a read ends only with the program.
func readLoad(ctx context.Context, sh *shell, path string) (string, []byte, error) {
	var name string
	var source []byte
	done := make(chan error, 1)
	go func() {
		var err error
		name, source, err = readAtMost(sh.in, path, loadfile.MaxBytes)
		done <- err
	}()
	select {
	case <-ctx.Done():
		return "", nil, ctx.Err()
	case err := <-done:
		if err != nil {
			return "", nil, fmt.Errorf("read the load: %w\n  fix: name a file; `roster top --since 24h -o csv` writes one", err)
		}
		return name, source, nil
	}
}

func replayFile(cmd *cobra.Command, before *simulatedCluster, name string, source []byte, progress *screen.Progress) (*filev1.Replay, error) {
	c, err := before.settled()
	if err != nil {
		return nil, err
	}
	shown := 0
	result, err := playLoad(c, name, source, func(done float64) error {
		if percent := int(100 * done); percent != shown {
			shown = percent
			progress.Set(fmt.Sprintf("%d %% replayed", percent))
		}
		return cmd.Context().Err()
	})
	return result, explainImpossible(err)
}

// playLoad plays a file of recorded load against the leader's decisions.
// In c, the topology is rolled out. name is the file's name in errors. progress gets the share
// of the time that is done, or 0 while the file is read; if it returns an error, playLoad returns that.
func playLoad(c *whatif.Cluster, name string, source []byte, progress func(done float64) error) (result *filev1.Replay, err error) {
	var stop error
	load, err := loadfile.Parse(source, func() error {
		if stop == nil {
			stop = progress(0)
		}
		return stop
	})
	if err == nil {
		result, err = replay.Run(c, load, progress)
	}
	switch bad, isBad := errors.AsType[*loadfile.Error](err); {
	case isBad && bad.Line > 0:
		return nil, fmt.Errorf("%s, line %d: %w", name, bad.Line, err)
	case isBad:
		return nil, fmt.Errorf("%s: %w", name, err)
	case errors.Is(err, replay.ErrNoScale):
		return nil, fmt.Errorf("%w\n  fix: give a pool `scale: {metric: sessions, target: 2000, min: 2, max: 6}` as its size", err)
	case errors.Is(err, replay.ErrNoRows):
		return nil, fmt.Errorf("%s: %w\n  fix: use the pool's names in the file, or export `%s`", name, err, loadfile.Query)
	}
	return result, err
}
