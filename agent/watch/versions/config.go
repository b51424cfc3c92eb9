package versions

import (
	"context"
	"errors"
	"maps"
	"os"
	"slices"
	"time"
)

// load records the config files as those that the process read at a time.
func (w *Watch) load(at time.Time) {
	was := w.seen.Files
	w.seen.Loaded, w.seen.Files = at, w.sums.of(w.c.Files)
	for path, sum := range w.seen.Files {
		if sum != was[path] && changedAfter(path, at) {
			w.seen.Files[path] = ""
		}
	}
	w.save()
}

// changedConfig returns the first config file that differs from what the process has read.
func (w *Watch) changedConfig(ctx context.Context) string {
	if w.differingFile() == "" {
		return ""
	}
	if w.c.Reloaded != nil {
		if at := w.c.Reloaded(ctx, w.seen.Process); at.After(w.seen.Loaded.Add(clockSlack)) {
			w.load(at)
		}
	}
	return w.differingFile()
}

func (w *Watch) differingFile() string {
	now := w.sums.of(w.c.Files)
	for _, path := range slices.Sorted(maps.Keys(now)) {
		// The agent's config may have gained the file after the process started.
		if was, known := w.seen.Files[path]; was != now[path] && (known || changedAfter(path, w.seen.Loaded)) {
			return path
		}
	}
	for _, path := range slices.Sorted(maps.Keys(w.seen.Files)) {
		if _, err := os.Stat(path); errors.Is(err, os.ErrNotExist) {
			return path
		}
	}
	return ""
}

// OwnChange calls change, in which the agent makes the daemon write or read its config. Files
// that change meanwhile count as read, unless they were newer before.
func (w *Watch) OwnChange(change func()) {
	w.mu.Lock()
	before, process := w.sums.of(w.c.Files), w.seen.Process
	w.mu.Unlock()
	change()
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.seen.Process != process || !process.Alive() {
		w.ownUntil = time.Now() // a new process: see begin
		return
	}
	for path, sum := range w.sums.of(w.c.Files) {
		if sum != before[path] && before[path] == w.seen.Files[path] {
			w.seen.Files[path] = sum
			w.save()
		}
	}
}
