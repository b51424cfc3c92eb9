package main

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"roster/cmd/internal/screen"
	"roster/cmd/internal/view"
	"roster/internal/loadfile"
	filev1 "roster/proto/roster/file/v1"
	"roster/server/rebalance"
)

// replayLoad runs `roster simulate --load`.
func replayLoad(sh *shell, cmd *cobra.Command, input *offlineFlags, path string, wide bool) error {
	switch other := givenFlags(cmd, "fail", "return"); {
	case len(other) > 0:
		return fmt.Errorf("--load replays a cluster in which nothing fails, so %s cannot be used\n  fix: leave one out", strings.Join(other, ", "))
	case !input.enabled(cmd):
		return errors.New("--load needs --nodes and -f\n  fix: add --nodes with a file or a number, and -f with the topology")
	case path == "-" && (input.file == "-" || input.nodes == "-" || input.from == "-"):
		return errors.New("only one file can come from standard input\n  fix: name the others")
	}
	if err := input.validate(cmd); err != nil {
		return err
	}
	before, err := input.read(sh)
	if err != nil {
		return err
	}
	name, source, err := readAtMost(sh.in, path, loadfile.MaxBytes)
	if err != nil {
		return fmt.Errorf("read the load: %w\n  fix: name a CSV file; `roster top --since 24h -o csv` writes one", err)
	}
	progress := screen.StartProgress(sh.err, "reading "+name)
	result, err := replayFile(cmd, before, name, source, progress)
	progress.Close()
	if err != nil {
		return err
	}
	return sh.print(&filev1.ReplayResult{Replay: result}, func(look view.Look) string { return view.Replay(look, result, wide) })
}

func replayFile(cmd *cobra.Command, before *simulatedCluster, name string, source []byte, progress *screen.Progress) (*filev1.Replay, error) {
	c, err := before.settled()
	if err != nil {
		return nil, err
	}
	shown := -1
	result, err := rebalance.Replay(c, name, source, func(done float64) error {
		if percent := int(100 * done); percent != shown {
			shown = percent
			progress.Set(fmt.Sprintf("%d %% replayed", percent))
		}
		return cmd.Context().Err()
	})
	return result, explainImpossible(err)
}
