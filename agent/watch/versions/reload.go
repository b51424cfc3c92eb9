package versions

import (
	"context"
	"path/filepath"
	"regexp"
	"slices"
	"time"

	"roster/agent/daemon/command"
	"roster/agent/host/procfs"
)

// ReloadClock knows when a daemon with a first process last read its config.
type ReloadClock interface{ LastReload(procfs.ID) time.Time }

// Reloads returns the function for Config.Reloaded. clock may be nil, and unit may be empty.
func Reloads(runner command.Runner, clock ReloadClock, unit string) func(context.Context, procfs.ID) time.Time {
	return func(ctx context.Context, p procfs.ID) time.Time {
		switch {
		case clock != nil:
			return clock.LastReload(p)
		case unit != "":
			return unitReload(ctx, runner, unit)
		}
		return time.Time{}
	}
}

// ChildStart returns when the newest child with a program started. The child runs as long as the
// daemon keeps its config.
func ChildStart(p procfs.ID, program string) (at time.Time) {
	for _, child := range p.Family() {
		if filepath.Base(child.Program()) == program {
			at = slices.MaxFunc([]time.Time{at, startOf(child)}, time.Time.Compare)
		}
	}
	return at
}

var reloadPattern = regexp.MustCompile(`stop_time=\[\w+ ([\d: -]+) UTC\] ; pid=\d+ ; code=exited ; status=0 `)

// unitReload returns when `systemctl reload` last succeeded, rounded up to a second.
func unitReload(ctx context.Context, runner command.Runner, unit string) time.Time {
	runner.Within = askWithin
	output, _ := runner.Output(ctx, []string{"systemctl", "show", "--property=ExecReload", "--", unit}, "TZ=UTC") // an error names no reload
	if m := reloadPattern.FindStringSubmatch(output); m != nil {
		if at, err := time.Parse(time.DateTime, m[1]); err == nil {
			return at.Add(time.Second)
		}
	}
	return time.Time{}
}
