package rebalance

import (
	"errors"
	"fmt"

	"roster/fsm/whatif"
	"roster/internal/loadfile"
	filev1 "roster/proto/roster/file/v1"
	"roster/server/internal/replay"
)

// Replay plays a CSV file of recorded load against the loop's decisions, as `roster simulate --load`
// does. In c, the topology is rolled out. name is the file's name in errors. progress gets the share
// of the time that is done; if it returns an error, Replay returns that.
func Replay(c *whatif.Cluster, name string, csv []byte, progress func(done float64) error) (*filev1.Replay, error) {
	rows, err := loadfile.Parse(csv)
	if bad, ok := errors.AsType[*loadfile.Error](err); ok && bad.Line > 0 {
		name = fmt.Sprintf("%s, line %d", name, bad.Line)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	result, err := replay.Run(c, rows, progress)
	switch {
	case errors.Is(err, replay.ErrNoScale):
		return nil, fmt.Errorf("%w\n  fix: give a pool `scale: {metric: sessions, target: 2000, min: 2, max: 6}` as its size", err)
	case errors.Is(err, replay.ErrNoRows):
		return nil, fmt.Errorf("%s: %w\n  fix: correct the columns service and metric, or the topology", name, err)
	}
	return result, err
}
