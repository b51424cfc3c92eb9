// Package measure measures the load of the daemons on this host: their clients, their processor
// time, and the numbers that an operator's commands print. It reads the kernel, so it works with
// every driver and needs no setting of a daemon. It must not know members or assignments.
//
// Begin reading at Meter.Run. Linux only.
package measure

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"roster/agent/daemon"
	"roster/agent/daemon/command"
	"roster/internal/diagnosis"
	"roster/internal/load/metric"
	filev1 "roster/proto/roster/file/v1"
)

// Interval is the time between two measurements.
const Interval = 5 * time.Second

// CommandWithin is the time limit of a metric's command.
const CommandWithin = 4 * time.Second

// Command runs the command of an operator's own metric, and returns the number that it prints.
func Command(ctx context.Context, spec daemon.Spec, service string, m *filev1.MetricConfig) (float64, error) {
	output, err := command.Runner{Spec: spec, Within: CommandWithin}.Output(ctx, m.GetCommand(), "ROSTER_SERVICE="+service)
	if err == nil {
		line := command.LastLine([]byte(output)) // warnings may come first
		value, wrong := strconv.ParseFloat(line, 64)
		if wrong == nil && metric.ValidValue(m.GetName(), value) {
			return value, nil
		}
		err = fmt.Errorf("its last line is %q", diagnosis.OneLine(line, 80))
	}
	return 0, diagnosis.Errorf("metric %s of %s is unknown: %w; fix: make its `command` print a number such as 12 or 0.5, within %s",
		m.GetName(), service, err, CommandWithin)
}
