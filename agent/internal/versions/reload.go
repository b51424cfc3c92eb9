package versions

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"time"

	"roster/agent/daemon/command"
	"roster/agent/daemon/procfs"
)

// Reloads returns the function for Config.Reloaded. preset and unit may be empty.
func Reloads(runner command.Runner, preset, unit string) func(context.Context, procfs.ID) time.Time {
	return func(ctx context.Context, p procfs.ID) (at time.Time) {
		switch preset {
		case "postfix":
			at = childStart(p, "qmgr")
		case "dovecot":
			at = childStart(p, "log") // its process config starts only with the next client
		case "apache":
			at = apacheRestart(p)
		default:
			if unit != "" {
				at = unitReload(ctx, runner, unit)
			}
		}
		return at
	}
}

// childStart returns when the newest child with a program started. The child runs as long as the
// daemon keeps its config.
func childStart(p procfs.ID, program string) (at time.Time) {
	for _, child := range p.Family() {
		if filepath.Base(child.Program()) == program {
			at = slices.MaxFunc([]time.Time{at, startOf(child)}, time.Time.Compare)
		}
	}
	return at
}

// apacheRestart returns when Apache last wrote its pid file, as it does after each graceful restart.
func apacheRestart(p procfs.ID) time.Time {
	for _, path := range []string{cmp.Or(p.Environment("APACHE_PID_FILE"), "/run/apache2/apache2.pid"), "/run/httpd/httpd.pid"} {
		if info, err := os.Stat(path); err == nil {
			return info.ModTime()
		}
	}
	return time.Time{}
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
