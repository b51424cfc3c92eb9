package versions

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"roster/agent/daemon/command"
)

// dpkgDatabase is the usual folder of dpkg's database.
const dpkgDatabase = "/var/lib/dpkg"

// longestDpkgHold limits the outage while dpkg waits for input from the operator.
const longestDpkgHold = 5 * time.Minute

// ErrInstalling is the error of a start that waits.
var ErrInstalling = errors.New("its start waits for dpkg")

// dpkgHold keeps a daemon from starting while dpkg works on its packages. Their scripts stop the daemon, and its
// files then belong to two versions. It is safe for concurrent use.
type dpkgHold struct {
	Database string
	// Files returns paths or patterns of files that belong to the daemon's packages.
	Files func() []string

	mu sync.Mutex
	// since is when the first start was held, or zero.
	since time.Time
}

// Check returns ErrInstalling if a start must wait. It does not wait after dpkg has failed or ended,
// or if dpkg cannot be asked.
func (h *dpkgHold) Check(ctx context.Context, now time.Time) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	var names []string
	if h.locked("lock-frontend") || h.locked("lock") {
		names = h.unfinished(ctx)
	}
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if len(names) == 0 {
		h.since = time.Time{}
		return nil
	}
	if h.since.IsZero() {
		h.since = now
	}
	if until := h.since.Add(longestDpkgHold); now.Before(until) {
		return fmt.Errorf("%w, which is installing %s, at most until %s UTC", ErrInstalling, names[0], until.UTC().Format(time.TimeOnly))
	}
	return nil
}

// Began reports whether a start was held, and no later Check has found the packages whole. h may be nil.
func (h *dpkgHold) Began() bool {
	if h == nil {
		return false
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	return !h.since.IsZero()
}

// locked reports whether a process has one of dpkg's locks. It does not take the lock.
func (h *dpkgHold) locked(name string) bool {
	file, err := os.Open(filepath.Join(h.Database, name))
	if err != nil {
		return false
	}
	defer file.Close()
	lock := unix.Flock_t{Type: unix.F_WRLCK}
	return unix.FcntlFlock(file.Fd(), unix.F_GETLK, &lock) == nil && lock.Type != unix.F_UNLCK
}

// unfinished returns the half-installed packages that have the same source as one of the daemon's.
// For example, dovecot-imapd stops the program of dovecot-core.
func (h *dpkgHold) unfinished(ctx context.Context) (names []string) {
	owners := h.owners(ctx)
	var sources []string
	bySource := map[string][]string{}
	for line := range strings.Lines(h.query(ctx, "--show", "--showformat=${binary:Package} ${source:Package} ${db:Status-Status}\n")) {
		var name, source, status string
		if _, err := fmt.Sscan(line, &name, &source, &status); err != nil {
			continue
		}
		if slices.Contains(owners, name) {
			sources = append(sources, source)
		}
		if !slices.Contains([]string{"installed", "not-installed", "config-files"}, status) {
			bySource[source] = append(bySource[source], name)
		}
	}
	for _, source := range sources {
		names = append(names, bySource[source]...)
	}
	return names
}

// owners returns the packages that have the daemon's files.
func (h *dpkgHold) owners(ctx context.Context) (names []string) {
	args := []string{"--search", "--"}
	for _, path := range h.Files() {
		args = append(args, path, strings.TrimPrefix(path, "/usr")) // dpkg may know /usr/lib as /lib
	}
	for line := range strings.Lines(h.query(ctx, args...)) {
		packages, _, _ := strings.Cut(line, ": ")
		names = append(names, strings.Split(packages, ", ")...)
	}
	return names
}

// query ignores the exit code, which is 1 if any file has no package.
func (h *dpkgHold) query(ctx context.Context, args ...string) string {
	var text []byte
	argv := append([]string{"dpkg-query", "--admindir=" + h.Database}, args...)
	_ = command.Runner{Within: 20 * time.Second}.Stream(ctx, argv, func(r io.Reader) { text, _ = io.ReadAll(r) })
	return string(text)
}
