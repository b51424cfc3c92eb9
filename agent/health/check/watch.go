package check

import (
	"context"
	"fmt"
	"net"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"roster/proto/pause"
)

// A command is too costly to run every second, and may leave lines in the daemon's log. So it can
// name folders and sockets, which the agent looks at in between.
const (
	watchPrefix = "roster-watch "
	maxWatched  = 8
	lookEvery   = time.Second
	// pathStallsAfter is how long a watched path may take to answer.
	pathStallsAfter = 4 * time.Second
)

// watchedPaths returns the paths that the output of a command names.
func watchedPaths(output string) (paths []string) {
	for line := range strings.Lines(output) {
		if path, is := strings.CutPrefix(line, watchPrefix); is && len(paths) < maxWatched {
			paths = append(paths, strings.TrimSpace(path))
		}
	}
	return paths
}

// watch makes the check due whenever a watched path changes, until ctx ends.
func (c *Check) watch(ctx context.Context) {
	seen := map[string]string{}
	for pause.For(ctx, lookEvery) {
		c.mu.Lock()
		paths := c.watched
		c.mu.Unlock()
		was := seen
		seen = map[string]string{}
		for _, path := range paths {
			limit := pathStallsAfter
			if was[path] == "" { // a path that did not answer before proves nothing
				limit = 0
			}
			answered := c.failAfter(ctx, limit, path)
			seen[path] = look(ctx, path)
			if before, known := was[path]; answered() || !known || seen[path] != before {
				c.Hurry()
			}
		}
	}
}

// look returns a text that changes if a folder is replaced, unmounted, closed or made read-only. It
// is empty if the path is missing, or is a socket that sends no greeting.
func look(ctx context.Context, path string) string {
	var file unix.Stat_t
	var system unix.Statfs_t
	if unix.Stat(path, &file) != nil || unix.Statfs(path, &system) != nil { // NFS does not cache the latter
		return ""
	}
	if file.Mode&unix.S_IFMT == unix.S_IFSOCK && !greets(ctx, path) {
		return ""
	}
	return fmt.Sprint(file.Dev, file.Ino, file.Mode, system.Flags)
}

func greets(ctx context.Context, socket string) bool {
	ctx, cancel := context.WithTimeout(ctx, pathStallsAfter+lookEvery)
	defer cancel()
	conn, err := new(net.Dialer).DialContext(ctx, "unix", socket)
	if err != nil {
		return false
	}
	context.AfterFunc(ctx, func() { _ = conn.Close() })
	_, err = conn.Read(make([]byte, 1024))
	return err == nil
}

// failAfter makes the status Fails unless answered is called within limit. The next result ends
// that, and it does not count as flapping. A limit of 0 means none.
func (c *Check) failAfter(ctx context.Context, limit time.Duration, what string) (answered func() (stalled bool)) {
	if limit == 0 {
		return func() bool { return false }
	}
	began, done := time.Now(), make(chan struct{})
	timer := time.AfterFunc(limit, func() {
		defer close(done)
		c.mu.Lock()
		defer c.mu.Unlock()
		if c.state.Status == Works && ctx.Err() == nil {
			c.state = State{Status: Fails, Err: fmt.Errorf("%w: %s has not answered for %s", ErrUnhealthy, what, limit), Began: began}
			signal(c.changed)
			c.Hurry()
		}
	})
	return func() bool {
		if timer.Stop() {
			return false
		}
		<-done
		return true
	}
}
