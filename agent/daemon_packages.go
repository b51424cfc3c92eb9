package agent

import (
	"context"
	"strings"
	"time"

	"roster/agent/internal/watch/versions/dpkg"
)

// beginPackages makes the daemon's starts wait for the package manager. unit may be empty.
func (w *daemonWatch) beginPackages(unit string) {
	if template, _, isInstance := strings.Cut(unit, "@"); isInstance {
		unit = template + "@.service"
	}
	w.packages = &dpkg.Hold{Database: dpkg.Database, Files: func() []string {
		files := w.versions.Programs()
		if unit != "" { // a spare may never have had a process
			files = append(files, "/usr/lib/systemd/system/"+unit)
		}
		return files
	}}
}

// installed reports whether the packages that a start has waited for have just become whole.
func (w *daemonWatch) installed(ctx context.Context) bool {
	if !w.packages.Began() {
		return false
	}
	return w.packages.Check(ctx, time.Now()) == nil && !w.packages.Began()
}
